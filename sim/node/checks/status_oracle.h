// sim/node/checks/status_oracle.h: checks that a Status response matches the log at the member's applied index.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/base/log_entry.h"
#include "sim/node/members/roster.h"
#include "sim/node/quota/alarm_log.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

class StatusOracle {
 public:
  static constexpr std::string_view kName = "status";
  // Returns the revision after a committed entry.
  using RevisionAt = std::function<std::int64_t(base::LogIndex)>;

  // `alarms` must replay each entry before this oracle sees it. All references must outlive the oracle.
  StatusOracle(const AlarmLog& alarms, RevisionAt revision_at, const Roster& roster, Findings& findings)
      : alarms_(alarms), revision_at_(std::move(revision_at)), roster_(roster), findings_(findings) {}

  void on_committed(const base::Entry& entry) { terms_.push_back(entry.id.term); }
  // Checks a response from the member on `machine`.
  void on_status(std::uint32_t machine, const etcdserverpb::StatusResponse& status);

 private:
  // Returns what is wrong, or an empty string.
  std::string wrong_in(std::uint32_t machine, const etcdserverpb::StatusResponse& status) const;
  std::string wrong_in_errors(const etcdserverpb::StatusResponse& status) const;

  const AlarmLog& alarms_;
  const RevisionAt revision_at_;
  const Roster& roster_;
  Findings& findings_;
  std::vector<base::Term> terms_;  // from log index 1
};

}  // namespace sim
