// sim/etcd/checks/check_oracle.h: checks responses about the cluster version.
//
// Downgrade requests succeed or fail according to the log, and every member reports the downgrade that the log contains.
#pragma once

#include <cstdint>
#include <string>

#include "core/api/maintenance.pb.h"
#include "core/base/log_entry.h"
#include "core/rpc/status.h"
#include "sim/etcd/checks/version_log.h"
#include "sim/etcd/checks/version_plan.h"
#include "sim/node/checks/corruption_oracle.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

class CheckOracle {
 public:
  static constexpr std::string_view kName = CorruptionOracle::kName;
  explicit CheckOracle(Findings& findings) : findings_(findings) {}

  void on_committed(const base::Entry& entry);

  // The current commit index. The response to a request that is sent now must not be older.
  base::LogIndex committed() const { return committed_; }
  void on_answer(const VersionLine& asked, base::LogIndex since, const etcdserverpb::DowngradeResponse& answer);
  void on_error(const VersionLine& asked, base::LogIndex since, const rpc::Status& status);
  void on_status(const etcdserverpb::StatusResponse& status);

  std::uint64_t answers() const { return answers_; }
  const VersionLog& versions() const { return versions_; }

 private:
  template <typename Holds>
  bool was_so(base::LogIndex since, const Holds& holds) const;

  Findings& findings_;
  base::LogIndex committed_;
  VersionLog versions_;
  std::uint64_t answers_ = 0;
};

}  // namespace sim::etcd
