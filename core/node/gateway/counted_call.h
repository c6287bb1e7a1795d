// core/node/gateway/counted_call.h: counts a JSON request in the gRPC metrics of its service, as etcd does, whose gateway is a gRPC client.
#pragma once

#include <cstddef>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "core/node/gateway/gateway_observer.h"
#include "core/node/request/context.h"
#include "core/rpc/call_counts.h"

namespace node::inline lockstep_internal {

class CountedCall {
 public:
  explicit CountedCall(const Context& context) : context_(context) {}

  // Requires: the one before has ended. `counts` and `path` outlive it.
  void begin(rpc::CallCounts& counts, std::uint64_t connection, std::string_view path) {
    counts_ = &counts;
    began_at_ = context_.world.clock.now();
    ++counts.started;
    if (observer_ != nullptr) observed_ = observer_->on_gateway_call(connection, path);
  }
  // No effect behind the end.
  void receive(std::string_view message) {
    if (counts_ == nullptr) return;
    counts_->receive(message.size());
    if (observer_ != nullptr) observer_->on_request(observed_, message);
  }
  void send(const std::vector<std::string>& parts) {
    if (counts_ == nullptr) return;
    std::size_t size = 0;
    for (const std::string& part : parts) size += part.size();
    counts_->send(size);
    if (observer_ != nullptr) observer_->on_answer(observed_, std::accumulate(parts.begin(), parts.end(), std::string()));
  }
  void end(rpc::StatusCode code, const std::string& message = {}) {
    if (counts_ == nullptr) return;
    if (observer_ != nullptr) observer_->on_status(observed_, {code, message});
    if (context_.config.times_calls) counts_->times.add(context_.world.clock.moment() - began_at_);
    std::exchange(counts_, nullptr)->end(code);
  }

 private:
  const Context& context_;
  GatewayObserver* const observer_ = context_.config.gateway_observer;
  GatewayObserver::Call observed_;
  rpc::CallCounts* counts_ = nullptr;  // null: it has not begun, or is over
  base::Instant began_at_;
};

}  // namespace node
