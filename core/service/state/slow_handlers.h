// core/service/state/slow_handlers.h: the handlers that have lately taken so long on this member that its followers might campaign.
//
// A leader announces a pause before it runs one of them again (core/replica/evaluation.h). Each process learns that by itself, so a slow
// command can cost one election for each member. It can cost a second one if fast runs have cleared the handler after its first slow run.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace service::inline lockstep_internal {

class SlowHandlers {
 public:
  explicit SlowHandlers(base::Duration election_timeout) : slow_from_(election_timeout / 2) {}

  bool is_empty() const { return handlers_.empty(); }
  // The pause that the followers should allow for it; 0 unless it is slow.
  base::Duration pause_for(std::string_view handler) const {
    const auto found = handlers_.find(handler);
    return found != handlers_.end() ? 2 * std::min(found->second.time, kTimeMax) : base::Duration();
  }

  // The handler has run from `began` until `ended`.
  void note(std::string_view handler, base::Instant began, base::Instant ended) {
    const auto found = handlers_.find(handler);
    const bool is_remembered = found != handlers_.end() && ended < found->second.forgotten_at;
    if (ended - began >= slow_from_) {
      const base::Duration time = std::max(ended - began, is_remembered ? found->second.time : base::Duration());
      handlers_[std::string(handler)] = {time, ended + kMemory, is_remembered};
    } else if (is_remembered && !found->second.is_repeated) {
      found->second.forgotten_at = std::min(found->second.forgotten_at, ended + kDoubt);
    } else if (found != handlers_.end() && !is_remembered) {
      handlers_.erase(found);
    }
  }

 private:
  // One that takes longer counts as crashed.
  static constexpr base::Duration kTimeMax = std::chrono::minutes(1);
  // After this time, one fast run clears the handler. Until then a slow request may still be on its way from leader to leader.
  static constexpr base::Duration kMemory = std::chrono::minutes(10);
  // A single slow run may have been a stall of the machine, and a pause delays failover. So this much time of fast runs clears it.
  static constexpr base::Duration kDoubt = std::chrono::seconds(10);

  struct SlowRun {
    base::Duration time{};
    base::Instant forgotten_at;
    bool is_repeated = false;
  };

  const base::Duration slow_from_;
  std::map<std::string, SlowRun, std::less<>> handlers_;
};

}  // namespace service
