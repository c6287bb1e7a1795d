// apps/lockstep/doctor/finding.h: one problem that the doctor found, with its evidence and advice.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

enum class Severity : std::uint8_t {
  broken,   // clients cannot write, or data is in danger
  at_risk,  // the cluster serves, but will soon fail or cannot tolerate another failure
  advice,   // nothing is wrong
};
std::string_view to_text(Severity severity);

// Findings are reported in this order: the most severe first, and causes before their effects.
enum class Cause : std::uint8_t {
  // broken
  certificate_ended,
  nobody_answers,
  no_quorum,
  no_leader,
  method_disabled,
  not_serving,
  two_services,
  two_clusters,
  corrupt,
  no_space,
  keys_full,
  disk_full,
  promotion_unfinished,
  standby_stopped,
  standby_differs,
  // at risk
  member_silent,
  work_held,
  work_stuck,
  work_failed,
  outbox_stuck,
  index_wrong,
  check_skipped,
  repairing,
  repaired,
  never_started,
  cut_off,
  leaders_differ,
  certificate_ends,
  quota_nearly_full,
  keys_nearly_full,
  disk_nearly_full,
  few_descriptors,
  lagging,
  standby_lagging,
  wrong_address,
  learner_waits,
  two_voters,
  clocks_differ,
  versions_differ,
  downgrade,
  leader_changes,
  slow_links,
  slow_disk,
  little_memory,
  user_needed,
  // advice
  out_of_reach,
  work_in_progress,
  table_undeclared,
  standby,
  number_of_voters,
  unfinalized,
  builds_differ,
  earlier_level,
  open_to_all,
  open_pages,
  login_refused,
};
inline constexpr std::size_t kCauseCount = static_cast<std::size_t>(Cause::login_refused) + 1;
std::string_view to_text(Cause cause);  // `no-quorum`, for programs
Severity severity_of(Cause cause);

struct Finding {
  Cause cause{};
  std::string what = {};                   // one sentence, without the final period
  std::vector<std::string> members = {};   // empty: it is about the cluster
  std::string seen = {};                   // the evidence
  std::string todo = {};                   // the advice
  std::vector<std::string> commands = {};  // shell commands to run, in order
};
using Findings = std::vector<Finding>;

}  // namespace lockstep
