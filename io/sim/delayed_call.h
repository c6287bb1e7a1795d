// io/sim/delayed_call.h: an external call (io/workers.h) in simulated time.
//
// The function runs in one go between two delays. So a crash can come before its effect, or between its effect and its result.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/base/time.h"
#include "io/clock.h"
#include "io/workers.h"

namespace io::sim::inline lockstep_internal {

class DelayedCall final : public io::ExternalCall {
 public:
  struct Delays {
    base::Duration request{};
    base::Duration response{};
  };

  DelayedCall(io::Clock& clock, Delays delays, std::function<std::string()> function, io::ExternalCallListener& listener)
      : clock_(clock), response_delay_(delays.response), function_(std::move(function)), listener_(listener) {
    clock_.arm(timer_, clock_.now() + delays.request);
  }

 private:
  void on_timer() {
    if (result_) return listener_.on_returned(std::move(*result_));
    result_ = function_();
    clock_.arm(timer_, clock_.now() + response_delay_);
  }

  io::Clock& clock_;
  const base::Duration response_delay_;
  const std::function<std::string()> function_;
  io::ExternalCallListener& listener_;
  std::optional<std::string> result_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace io::sim
