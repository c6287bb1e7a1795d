// core/node/debug/vars_endpoint.h: /debug/vars, which returns process statistics in JSON (behaviour reference §10.2).
//
// `cmdline`, `file_descriptor_limit` and `raft.status` are as in etcd. `memstats` has those of Go's fields that apply to our allocator.
// `loop.turns` is a histogram of turn durations.
#pragma once

#include "core/node/request/context.h"
#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

class VarsEndpoint final : public rpc::HttpHandler {
 public:
  explicit VarsEndpoint(Context& context) : context_(context) {}
  void handle(rpc::HttpCall& call) override;

 private:
  Context& context_;
};

}  // namespace node
