// core/etcd/debug/log_level_endpoint.h: /debug/log-level, where root reads and sets the log level.
//
//   curl -H "Authorization: $TOKEN" http://127.0.0.1:2379/debug/log-level                              {"level":"info"}
//   curl -H "Authorization: $TOKEN" -X PUT -d '{"level":"debug"}' http://127.0.0.1:2379/debug/log-level
//
// Requests and responses are those of the HTTP handler of zap, etcd's logger. While authentication is disabled no client can prove that it
// is root, so all requests are rejected; an operator can send signals instead.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/node/debug/process_tools.h"
#include "core/rpc/http.h"

namespace etcd::inline lockstep_internal {

class LogLevelEndpoint final : public rpc::HttpHandler {
 public:
  // Requires: the configuration has tools.
  explicit LogLevelEndpoint(ServiceContext& context) : context_(context) {}
  void handle(rpc::HttpCall& call) override;

 private:
  ServiceContext& context_;
};

}  // namespace etcd
