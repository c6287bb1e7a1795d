// core/etcd/debug/vars_endpoint.h: figures of the process in JSON, at /debug/vars (behaviour reference §10.2).
//
// `cmdline`, `file_descriptor_limit` and `raft.status` are as etcd has them. Of `memstats`, which tell of Go's memory, those are there that mean
// something for ours. `loop.turns` says how many turns of the loop took how long.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/rpc/http.h"

namespace etcd {

class VarsEndpoint final : public rpc::HttpHandler {
 public:
  explicit VarsEndpoint(ServiceContext& context) : context_(context) {}
  void handle(rpc::HttpCall& call) override;

 private:
  ServiceContext& context_;
};

}  // namespace etcd
