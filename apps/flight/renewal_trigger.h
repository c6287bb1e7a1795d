// apps/flight/renewal_trigger.h: decides when a member whose recording is nearly full asks for a restart.
//
// It waits for the minimum interval. Then a job checks that the member could start again, since a restart reads its certificates anew.
#pragma once

#include <functional>
#include <memory>

#include "core/base/result.h"
#include "io/world.h"

namespace flight {

class RenewalTrigger final : private io::Timer, private io::Job {
 public:
  // `world` is not recorded, and outlives the trigger. `check` runs on a worker. `on_due` is called once.
  RenewalTrigger(const io::World& world, base::Duration interval, std::function<base::Status()> check, std::function<void()> on_due);
  RenewalTrigger(const RenewalTrigger&) = delete;
  RenewalTrigger& operator=(const RenewalTrigger&) = delete;
  // Requires: the world is abandoned.
  ~RenewalTrigger() { world_.clock.disarm(*this); }

 private:
  void on_timer() override { queue_->submit(*this); }
  void run() override { checked_ = check_(); }
  void finished() override;

  const io::World& world_;
  const std::function<base::Status()> check_;
  const std::function<void()> on_due_;
  base::Status checked_;
  const std::unique_ptr<io::WorkQueue> queue_;
};

}  // namespace flight
