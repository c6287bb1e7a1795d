// sim/etcd/checks/status_oracle.h: checks that a Status response matches the log at the member's applied index.
//
// check_oracle.h checks the downgrade information in the response.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/base/log_entry.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/members/roster.h"
#include "sim/verdict.h"

namespace sim::etcd {

class StatusOracle {
 public:
  static constexpr std::string_view kName = "status";
  // `log` must replay each entry before this oracle sees it. All references must outlive the oracle.
  StatusOracle(const KvOracle& log, const Roster& roster, Findings& findings) : log_(log), roster_(roster), findings_(findings) {}

  void on_committed(const base::Entry& entry) { terms_.push_back(entry.id.term); }
  // Checks a response from the member on `machine`.
  void on_status(std::uint32_t machine, const etcdserverpb::StatusResponse& status);

 private:
  // Returns what is wrong, or an empty string.
  std::string wrong_in(std::uint32_t machine, const etcdserverpb::StatusResponse& status) const;
  std::string wrong_in_errors(const etcdserverpb::StatusResponse& status) const;

  const KvOracle& log_;
  const Roster& roster_;
  Findings& findings_;
  std::vector<base::Term> terms_;  // from log index 1
};

}  // namespace sim::etcd
