// sim/etcd/checks/check_oracle.h: who is called corrupt, and what is said of the cluster's version.
//
//   - The alarm CORRUPT is raised for a member only after its disk was spoilt, and never for nobody in particular: no member's state differs
//     otherwise, as the oracle of states sees to. In runs whose members look for what has rotted, it is raised soon.
//   - Downgrades are let begin and refused as the log has it, and every member knows of one what the log says.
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
  std::uint64_t answers = 0;      // about versions
  base::Duration until_alarms{};  // of all of them together, since the disk was spoilt
};

class CheckOracle {
 public:
  static constexpr std::string_view kName = "checks";
  // All references outlive it.
  CheckOracle(const Plan& plan, const Roster& roster, Findings& findings) : plan_(plan), roster_(roster), findings_(findings) {}
  void use(const Machines& machines) { machines_ = &machines; }

  void on_committed(const base::Entry& entry, base::Duration now);
  void at_end(base::Duration now);

  // What is committed so far; an answer to a question that is asked now is not older.
  base::LogIndex committed() const { return committed_; }
  void on_answer(const VersionLine& asked, base::LogIndex since, const etcdserverpb::DowngradeResponse& answer);
  void on_error(const VersionLine& asked, base::LogIndex since, const rpc::Status& status);
  void on_status(const etcdserverpb::StatusResponse& status);

  const CheckCounts& counts() const { return counts_; }
  const VersionLog& versions() const { return versions_; }

 private:
  void on_alarm(const etcdserverpb::AlarmRequest& request, base::Duration now);
  // When the machine's disk was spoilt first, if it was by now.
  std::optional<base::Duration> spoilt_at(std::uint32_t machine, base::Duration now) const;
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
