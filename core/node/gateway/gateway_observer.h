// core/node/gateway/gateway_observer.h: sees the calls of the JSON gateway as protobuf messages. A replay uses it to show them.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/rpc/status.h"

namespace node::inline lockstep_internal {

class GatewayObserver {
 public:
  struct Call {
    std::uint64_t connection = 0;
    std::uint32_t stream = 0;  // identifies the call on its connection
    std::string_view path;     // the path of the gRPC method
  };

  // Returns what identifies the call in the other methods.
  virtual Call on_gateway_call(std::uint64_t connection, std::string_view path) = 0;
  virtual void on_request(const Call& call, std::string_view message) = 0;
  virtual void on_answer(const Call& call, std::string_view message) = 0;
  virtual void on_status(const Call& call, const rpc::Status& status) = 0;

 protected:
  ~GatewayObserver() = default;
};

}  // namespace node
