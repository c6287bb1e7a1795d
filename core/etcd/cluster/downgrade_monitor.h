// core/etcd/cluster/downgrade_monitor.h: the leader ends a downgrade when all members run the target version (behaviour reference §8.5).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/etcd/request/service_context.h"
#include "core/node/cluster/agreement.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

class DowngradeMonitor final : public node::Agreement {
 public:
  explicit DowngradeMonitor(ServiceContext& context);

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override {}

  const StateMachine& machine_;
};

// Runs on every member, and logs when its store is ready for the earlier version.
class DowngradeWatch final : public node::BackgroundTask {
 public:
  explicit DowngradeWatch(ServiceContext& context) : context_(context) {}

  void start() override { on_timer(); }
  void stop() override { timer_.disarm(); }

 private:
  void on_timer();

  ServiceContext& context_;
  std::optional<node::Version> logged_target_;  // the last target that was logged
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
