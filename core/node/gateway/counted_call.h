// core/node/gateway/counted_call.h: counts a JSON request in the gRPC metrics of its service, as etcd does, whose gateway is a gRPC client.
#pragma once

#include <cstddef>
#include <utility>

#include "core/node/request/context.h"
#include "core/rpc/call_counts.h"

namespace node {

class CountedCall {
 public:
  explicit CountedCall(const Context& context) : context_(context) {}

  // Requires: the one before has ended. `counts` outlives it.
  void begin(rpc::CallCounts& counts) {
    counts_ = &counts;
    began_at_ = context_.world.clock.now();
    ++counts.started;
  }
  // No effect behind the end.
  void receive(std::size_t size) {
    if (counts_ != nullptr) counts_->receive(size);
  }
  void send(std::size_t size) {
    if (counts_ != nullptr) counts_->send(size);
  }
  void end(rpc::StatusCode code) {
    if (counts_ == nullptr) return;
    if (context_.config.times_calls) counts_->times.add(context_.world.clock.moment() - began_at_);
    std::exchange(counts_, nullptr)->end(code);
  }

 private:
  const Context& context_;
  rpc::CallCounts* counts_ = nullptr;  // null: it has not begun, or is over
  base::Instant began_at_;
};

}  // namespace node
