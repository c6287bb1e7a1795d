// core/node/cluster/members_page.h: GET /members on the peer listener (behaviour reference §7.2, §10.2).
//
// The bytes are those of Go's encoder, except that it writes `<`, `>` and `&` as \u003c, \u003e and \u0026.
#pragma once

#include <string>

#include "core/api/cluster.pb.h"
#include "core/node/request/context.h"
#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

std::string members_page(const google::protobuf::RepeatedPtrField<etcdserverpb::Member>& members);

// This endpoint is unavailable until begin().
class MembersPage final : public rpc::HttpHandler {
 public:
  void begin(const Context& context) { context_ = &context; }
  void handle(rpc::HttpCall& call) override;

 private:
  const Context* context_ = nullptr;
};

}  // namespace node
