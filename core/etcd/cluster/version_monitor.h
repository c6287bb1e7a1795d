// core/etcd/cluster/version_monitor.h: the leader sets the cluster version to one that all members support (behaviour reference §7.4).
//
// If a member does not respond, the leader keeps the current version, or sets 3.0.0 if there is none yet. During a downgrade the cluster
// version is the target version (§8.5).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/etcd/request/service_context.h"
#include "core/node/cluster/agreement.h"

namespace etcd::inline lockstep_internal {

class VersionMonitor final : public node::Agreement {
 public:
  explicit VersionMonitor(ServiceContext& context);

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override;

  const StateMachine& machine_;
};

}  // namespace etcd
