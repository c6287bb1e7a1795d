// core/service/request/known_time.h: a cluster time before which a request that this member reads now has not arrived.
//
// A frozen member finds old requests in its sockets when it wakes, and its own clock may have stood still. It may also apply new entries
// before it reads them. So the result is the cluster time that the member knew a while ago, by which it has read all such requests.
#pragma once

#include <array>

#include "core/base/time.h"
#include "lockstep/context.h"

namespace service::inline lockstep_internal {

class KnownTime {
 public:
  // What the member learns counts after at least `delay`, and at most three times that.
  explicit KnownTime(base::Duration delay) : delay_(delay) {}

  // Call it when the member begins to read requests, with a cluster time from before it accepted connections.
  void reset(base::Instant now, lockstep::Time cluster_time) { periods_.fill({now, cluster_time}); }
  // Call it after each entry.
  void learn(base::Instant now, lockstep::Time cluster_time) {
    if (now - periods_[0].began >= delay_) periods_ = {Period{now, cluster_time}, periods_[0], periods_[1]};
    periods_[0].known = cluster_time;
  }

  lockstep::Time at(base::Instant now) const {
    for (const Period& period : periods_) {
      if (now - period.began >= 2 * delay_) return period.known;
    }
    return periods_.back().known;
  }

 private:
  struct Period {
    base::Instant began;
    lockstep::Time known;  // at its end, which is `delay_` later
  };

  const base::Duration delay_;
  std::array<Period, 3> periods_{};  // the newest first
};

}  // namespace service
