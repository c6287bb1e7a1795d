// apps/lib/flight/renewal_trigger.h: decides when a member whose recording is nearly full asks for a restart.
//
// It waits for the minimum interval. Then a job checks that the member could start again, since a restart reads its certificates anew.
// The cluster's permission may take days, so the check is repeated until the member restarts.
#pragma once

#include <functional>
#include <memory>

#include "core/base/result.h"
#include "io/world.h"

namespace flight::inline lockstep_internal {

class RenewalTrigger final : private io::Job {
 public:
  // `world` is not recorded, and outlives the trigger. `check` runs on a worker. `on_due` is called once.
  RenewalTrigger(const io::World& world, base::Duration interval, std::function<base::Status()> check, std::function<void()> on_due);
  RenewalTrigger(const RenewalTrigger&) = delete;
  RenewalTrigger& operator=(const RenewalTrigger&) = delete;
  // Destroy it only after the world is abandoned.

  // The last check has succeeded.
  bool can_restart() const { return can_restart_; }

 private:
  void on_timer() { queue_->submit(*this); }
  void run() override { checked_ = check_(); }
  void finished() override;

  const io::World& world_;
  const std::function<base::Status()> check_;
  const std::function<void()> on_due_;
  base::Status checked_;  // the job's while it runs
  bool can_restart_ = false;
  bool was_due_ = false;
  const std::unique_ptr<io::WorkQueue> queue_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace flight
