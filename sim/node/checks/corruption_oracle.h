// sim/node/checks/corruption_oracle.h: checks CORRUPT alarms.
//
// Such an alarm names a specific member, and only one whose disk a fault has corrupted. (The state oracle ensures that states differ for no
// other reason.) In runs whose members scrub their stores, the alarm is raised within a time limit.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "core/api/maintenance.pb.h"
#include "core/base/log_entry.h"
#include "sim/node/members/roster.h"
#include "sim/plan/plan.h"
#include "sim/system_under_test.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

class CorruptionOracle {
 public:
  static constexpr std::string_view kName = "checks";
  // All references must outlive this object.
  CorruptionOracle(const Plan& plan, const Roster& roster, Findings& findings) : plan_(plan), roster_(roster), findings_(findings) {}
  void use(const Machines& machines) { machines_ = &machines; }

  void on_committed(const base::Entry& entry, base::Duration now);
  void at_end(base::Duration now);

  std::uint64_t count() const { return count_; }
  // The total time from corruption to alarm.
  base::Duration until_alarms() const { return until_alarms_; }

 private:
  // Records the exemption if it returns false.
  bool must_find_damage();
  void on_alarm(const etcdserverpb::AlarmRequest& request, base::Duration now);
  // Returns when a fault first corrupted the machine's disk, if that has happened by now.
  std::optional<base::Duration> corrupted_at(std::uint32_t machine, base::Duration now) const;

  const Plan& plan_;
  const Roster& roster_;
  Findings& findings_;
  const Machines* machines_ = nullptr;
  std::set<std::uint32_t> accused_;  // machines
  std::optional<base::MemberId> unrepaired_;
  std::uint64_t count_ = 0;
  base::Duration until_alarms_{};
};

}  // namespace sim
