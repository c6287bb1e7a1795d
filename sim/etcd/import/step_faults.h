// sim/etcd/import/step_faults.h: faults that hit an import at one of its steps, which are the disk calls that open a file or change a name.
//
// An import takes milliseconds, so a fault at a planned time rarely meets a given step.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/result.h"
#include "io/sim/node.h"
#include "sim/etcd/import/import_oracle.h"
#include "sim/etcd/import/stopped_etcd.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// Sizes of a plan. Both are 0 by default.
inline constexpr const char* kStepFaults = "import_step_faults";  // 1: disks fill up or fail at a step, until the faults end
inline constexpr const char* kStepDamage = "import_step_damage";

// Where one bit flips, once in a run. EtcdDivergence::changes_later does the same to etcd's database.
enum class StepDamage : std::uint8_t { none, etcd_wal, own_store, own_wal };
inline constexpr std::uint64_t kStepDamageCount = 4;

class StepFaults {
 public:
  // All outlive it.
  StepFaults(const Plan& plan, const StoppedEtcd& etcd, ImportOracle& oracle) : plan_(plan), etcd_(etcd), oracle_(oracle) {}

  // A process starts on the member's machine.
  void on_start(io::sim::Node& node, std::uint32_t member);
  // Call it before each step of that process, counted from 0. The step fails with the returned error.
  base::Status before_step(io::sim::Node& node, std::uint32_t member, std::uint64_t step);
  // The member has compared its database, and begins to change its directory.
  void on_switch(io::sim::Node& node, std::uint32_t member);

  std::uint64_t count() const { return count_; }

 private:
  void damage_once(io::sim::Node& node, std::uint32_t member);
  bool damage(io::sim::Node& node, std::uint32_t member);

  const Plan& plan_;
  const StoppedEtcd& etcd_;
  ImportOracle& oracle_;
  std::optional<std::uint32_t> full_member_;  // whose disk a step has filled
  bool has_damaged_ = false;
  std::uint64_t count_ = 0;
};

}  // namespace sim::etcd
