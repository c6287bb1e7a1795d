// sim/node/lineage/lineage_scenario.h: the scenario `lineage`, in which an operator creates several histories with the same IDs.
//
// A cluster is founded and serves. Then the operator makes one of the changes in situations.h, while members crash, pause and lose their
// links. No entry may cross from one history to another, and no alarm may be raised. In the end the members of a history with a majority
// must serve, and each member that is left over must wait or stop.
//
// If the application awaits founding, the operator keeps asking all members to found the cluster, also after a loss.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/node/config.h"
#include "core/node/restore/restore.h"
#include "core/node/server/application.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

inline constexpr std::string_view kLineageOracle = "lineage";

// The application that the members run.
class LineageApplication {
 public:
  virtual ~LineageApplication() = default;
  // The application takes the WAL's segment size and the interval of the state check from `tuning`.
  virtual std::unique_ptr<node::Application> make(const io::World& world, const node::Config& config, const node::Tuning& tuning) const = 0;
  // Restores a backup, in a job. Backups with different numbers have different contents.
  virtual base::Status restore(const io::World& world, std::uint32_t backup, const node::RestoreTarget& target,
                               node::RestoreTimeouts& timeouts) const = 0;
  // Whether its empty members wait for an operator (node::Config::awaits_founding).
  virtual bool awaits_founding() const { return false; }
  // What is wrong with these metrics of a member that begins to serve after a restore or --force-new-cluster; empty if nothing is.
  virtual std::string fault_after_resumption(const std::string& /*metrics*/) const { return {}; }
};

std::unique_ptr<Scenario> make_lineage_scenario(std::unique_ptr<LineageApplication> application);

}  // namespace sim
