// sim/service/scenario/outside.h: the way from one simulated member to the outside systems of its outboxes.
//
// While the faults last, a share of the calls is faulty. Such a call is lost before the fake sees it, or its response is lost, or one of the
// two is delayed, perhaps beyond the outbox's timeout. Crashes and leader changes come on top.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "io/world.h"
#include "sim/plan/plan.h"
#include "sim/service/oracles/oracle.h"

namespace sim::service::inline lockstep_internal {

class Outside final : private io::Workers {
 public:
  // Both references outlive it. `now` returns the true time.
  Outside(const Plan& plan, ServiceOracle& oracle, std::function<base::Duration()> now)
      : plan_(plan), oracle_(oracle), now_(std::move(now)) {}

  // Returns the machine's world with this as its workers. Call it before the member starts.
  const io::World& wrap(const io::World& machine);
  // Replaces the service's delivery functions, and shortens its timeouts and backoffs to fit a run.
  void connect(Definition& definition);

 private:
  std::unique_ptr<io::WorkQueue> open_queue(std::string_view owner) override { return machine_->workers.open_queue(owner); }
  std::unique_ptr<io::ExternalCall> call(std::function<std::string()> function, io::ExternalCallListener& listener) override;
  lockstep::Result<std::string> deliver(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery);
  std::uint64_t draw_below(std::string_view purpose, std::uint64_t limit);
  bool is_faulty(std::string_view purpose);
  base::Duration draw_delay(std::string_view part);

  const Plan& plan_;
  ServiceOracle& oracle_;
  const std::function<base::Duration()> now_;
  const io::World* machine_ = nullptr;
  std::optional<io::World> world_;
  std::uint64_t draw_count_ = 0;
};

}  // namespace sim::service
