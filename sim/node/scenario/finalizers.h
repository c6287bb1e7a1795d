// sim/node/scenario/finalizers.h: members that keep an upgrade open, and the operator that finalizes it.
//
//   finalize all     every member has --upgrade-finalization=manual
//   finalize first   only the first one has
//
// From the line's time on, the operator asks each member that waits to finalize the cluster, and does so again after each restart. Until then
// the cluster must stay where the earlier build can run (upgrades.h).
//
// Without such a line, members have their program's default. But if the plan has an upgrade, they finalize it by themselves, as under `dev`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "io/sim/decisions.h"
#include "sim/node/client/client_kind.h"
#include "sim/node/scenario/upgrades.h"

namespace sim::inline lockstep_internal {

// Appends the operator to half of the plans that have an upgrade.
void draw_finalizer(io::sim::Decisions& decisions, Plan& plan);
// For members that wait by default: appends it to every such plan, except that of a cluster below the floor.
void draw_service_finalizer(io::sim::Decisions& decisions, Plan& plan);

class Finalizers final : public ClientKind {
 public:
  // Both outlive it.
  Finalizers(const Plan& plan, Upgrades& upgrades) : plan_(plan), upgrades_(upgrades) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return line_ && line_->client == client; }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_started(std::uint32_t machine) override { starting_machine_ = machine; }
  void configure(node::Config& config) const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  Upgrades& upgrades_;
  std::optional<Operation> line_;
  std::uint32_t starting_machine_ = 0;
  std::uint64_t finalized_count_ = 0;
};

}  // namespace sim
