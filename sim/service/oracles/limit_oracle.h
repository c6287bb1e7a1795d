// sim/service/oracles/limit_oracle.h: checks that work which no client has called respects the quota.
//
// A store is larger than the keys and values of the service's tables. So a leader that has applied a state in which those alone fill the
// quota and its reserve knows that it has no room. From then on only the ticks and results that it has already proposed may add to them:
// one round of ticks, and one result for each slot of an outbox.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "sim/plan/plan.h"
#include "sim/service/model/rows.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class LimitOracle {
 public:
  static constexpr std::string_view kName = "limits";
  static constexpr std::string_view kPromise =
      "a member keeps to the limits of its quota, its disk and its memory, and wakes only the calls that a write can help";

  enum class Kind : std::uint8_t { other, tick, result };

  // All references outlive it.
  LimitOracle(const Plan& plan, const Definition& definition, Findings& findings, Counts& counts);

  void on_appended(std::string_view member, base::EntryId entry);
  void on_applied(std::string_view member, base::LogIndex index) { applied_[std::string(member)] = index; }
  // Call it for each committed entry in turn, with the rows after it.
  void on_committed(base::EntryId entry, Kind kind, const Tables& tables);

 private:
  const std::uint64_t limit_bytes_;  // 0: none
  std::uint64_t results_max_ = 0;
  Findings& findings_;
  Counts& counts_;
  std::map<std::string, base::LogIndex, std::less<>> applied_;        // by member
  std::map<base::EntryId, base::LogIndex> seen_by_leader_;            // what it had applied when it appended the entry
  std::vector<std::uint64_t> bytes_ = {0};                            // by log index
  std::map<std::pair<base::Term, Kind>, std::uint64_t> late_counts_;  // entries that have added data since the leader had room
};

}  // namespace sim::service
