#include "apps/lib/flight/renewal_trigger.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/log_text.h"

namespace flight::inline lockstep_internal {

RenewalTrigger::RenewalTrigger(const io::World& world, base::Duration interval, std::function<base::Status()> check,
                               std::function<void()> on_due)
    : world_(world), check_(std::move(check)), on_due_(std::move(on_due)), queue_(world.workers.open_queue("renewal")) {
  const base::Instant now = world_.clock.now();
  const base::Duration wait = std::max(interval - now.since_start(), base::Duration());
  if (wait > base::Duration()) {
    world_.observer.log(
        io::Level::warn,
        "the flight recording is nearly full before --flight-recorder-renew-interval has passed; raise --flight-recorder-bytes",
        {{"renewal-in", base::duration_text(wait)}});
  }
  world_.clock.arm(timer_, now + wait);
}

void RenewalTrigger::finished() {
  constexpr base::Duration kRecheckInterval = std::chrono::milliseconds(500);
  constexpr base::Duration kRetryInterval = std::chrono::seconds(5);
  can_restart_ = checked_.has_value();
  world_.clock.arm(timer_, world_.clock.now() + (can_restart_ ? kRecheckInterval : kRetryInterval));
  if (!can_restart_) return world_.observer.log(io::Level::warn, "cannot renew the flight recording", {{"error", checked_.error().detail}});
  if (!std::exchange(was_due_, true)) on_due_();
}

}  // namespace flight
