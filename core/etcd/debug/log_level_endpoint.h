// core/etcd/debug/log_level_endpoint.h: how much the member logs, at /debug/log-level; for root alone.
//
//   curl -H "Authorization: $TOKEN" http://127.0.0.1:2379/debug/log-level                              {"level":"info"}
//   curl -H "Authorization: $TOKEN" -X PUT -d '{"level":"debug"}' http://127.0.0.1:2379/debug/log-level
//
// Requests and answers are those of the page that zap, etcd's logger, has for it. While authentication is off nobody can show that he is root, and
// everybody is refused: there are signals for whoever stands at the machine.
#pragma once

#include "core/etcd/debug/process_tools.h"
#include "core/etcd/request/service_context.h"
#include "core/rpc/http.h"

namespace etcd {

class LogLevelEndpoint final : public rpc::HttpHandler {
 public:
  // Requires: the configuration has tools.
  explicit LogLevelEndpoint(ServiceContext& context) : context_(context) {}
  void handle(rpc::HttpCall& call) override;

 private:
  ServiceContext& context_;
};

}  // namespace etcd
