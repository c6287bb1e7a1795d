// sim/etcd/checks/check_oracle.h: checks CORRUPT alarms and responses about the cluster version.
//
//   - A CORRUPT alarm names a specific member, and only one whose disk a fault has corrupted. (The state oracle ensures that states differ
//     for no other reason.) In runs whose members scrub their stores, the alarm is raised within a time limit.
//   - Downgrade requests succeed or fail according to the log, and every member reports the downgrade that the log contains.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/api/maintenance.pb.h"
#include "core/base/log_entry.h"
#include "core/rpc/status.h"
#include "sim/etcd/checks/version_log.h"
#include "sim/etcd/checks/version_plan.h"
#include "sim/etcd/members/roster.h"
#include "sim/plan/plan.h"
#include "sim/tenant.h"
#include "sim/verdict.h"

namespace sim::etcd {

struct CheckCounts {
  std::uint64_t alarms = 0;
  std::uint64_t answers = 0;      // responses about versions
  base::Duration until_alarms{};  // the total time from corruption to alarm
};

class CheckOracle {
 public:
  static constexpr std::string_view kName = "checks";
  // All references must outlive this object.
  CheckOracle(const Plan& plan, const Roster& roster, Findings& findings) : plan_(plan), roster_(roster), findings_(findings) {}
  void use(const Machines& machines) { machines_ = &machines; }

  void on_committed(const base::Entry& entry, base::Duration now);
  void at_end(base::Duration now);

  // The current commit index. The response to a request that is sent now must not be older.
  base::LogIndex committed() const { return committed_; }
  void on_answer(const VersionLine& asked, base::LogIndex since, const etcdserverpb::DowngradeResponse& answer);
  void on_error(const VersionLine& asked, base::LogIndex since, const rpc::Status& status);
  void on_status(const etcdserverpb::StatusResponse& status);

  const CheckCounts& counts() const { return counts_; }
  const VersionLog& versions() const { return versions_; }

 private:
  void on_alarm(const etcdserverpb::AlarmRequest& request, base::Duration now);
  // When a fault first corrupted the machine's disk, if that has happened by now.
  std::optional<base::Duration> corrupted_at(std::uint32_t machine, base::Duration now) const;
  template <typename Holds>
  bool was_so(base::LogIndex since, const Holds& holds) const;

  const Plan& plan_;
  const Roster& roster_;
  Findings& findings_;
  const Machines* machines_ = nullptr;
  base::LogIndex committed_;
  VersionLog versions_;
  std::set<std::uint32_t> accused_;  // machines
  CheckCounts counts_;
};

}  // namespace sim::etcd
