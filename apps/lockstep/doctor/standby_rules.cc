// Rules for a standby cluster.
#include <string>

#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"

namespace lockstep {
namespace {

constexpr double kStandbyLagSecondsMax = 10;

// Returns the leader's metrics if it responds, since only they include the lag. Returns null if the cluster is not a standby.
const Metrics* standby_metrics(const ClusterFacts& facts) {
  const Metrics* found = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || !member.answer->metrics.value("lockstep_standby_info")) continue;
    if (found == nullptr || member.answer->metrics.value("lockstep_standby_lag_seconds")) found = &member.answer->metrics;
  }
  return found;
}

Finding standby_problem(std::string_view kind, const std::string& reason) {
  if (kind == "stopped") {
    return {
        Cause::standby_stopped,
        "The standby has stopped following its source",
        {},
        reason,
        "Create a new standby with empty data directories. If this one has the better data, stop the source and run `lockstep promote --force`"};
  }
  if (kind == "differs") {
    return {
        Cause::standby_differs,
        "The standby's keys differ from those of its source",
        {},
        reason,
        "Compare the source's members with `etcdctl endpoint hashkv --cluster`. If they agree, create a new standby with empty data directories"};
  }
  return {
      Cause::standby_lagging, "The standby cannot follow its source", {}, reason, "Remove the cause. The standby then resumes by itself"};
}

}  // namespace

void judge_standby(const ClusterFacts& facts, Findings& findings) {
  const Metrics* const metrics = standby_metrics(facts);
  if (metrics == nullptr) return;
  const std::string phase(metrics->all("lockstep_standby_info").front().label("phase"));
  const std::optional<double> lag = metrics->value("lockstep_standby_lag_seconds");
  const double verified = metrics->sum("lockstep_standby_verified_revision");
  std::string seen =
      lag ? base::format("the lag is {:.0f} revisions and at most {:.1f} s", metrics->sum("lockstep_standby_lag_revisions"), *lag)
          : "only the leader knows the lag";
  seen += verified == 0 ? "; the hashes have not been equal yet"
                        : base::format("; the hashes were equal at revision {:.0f}, {:.0f} s ago", verified,
                                       static_cast<double>(facts.now) - metrics->sum("lockstep_standby_verified_timestamp_seconds"));
  const std::vector<Metrics::Sample>& problems = metrics->all("lockstep_standby_problem");
  for (const Metrics::Sample& problem : problems)
    findings.push_back(standby_problem(problem.label("kind"), std::string(problem.label("reason"))));
  if (phase != "copying" && phase != "following") {
    findings.push_back({Cause::promotion_unfinished,
                        "A promotion is unfinished, so the source may be refusing writes",
                        {},
                        "the phase is " + phase,
                        "Unless `lockstep promote` is still running, run it again, with or without --abort"});
  } else if (problems.empty() && (phase == "copying" || lag > kStandbyLagSecondsMax)) {
    findings.push_back(
        {Cause::standby_lagging,
         phase == "copying" ? "The standby has not copied its source yet" : "The standby lags behind its source",
         {},
         seen,
         "Wait if the leader's log says that it downloads a snapshot. Otherwise check the standby's disks and its link to the source"});
  } else if (problems.empty()) {
    findings.push_back({Cause::standby,
                        "This cluster is a standby, and follows its source",
                        {},
                        seen,
                        "To move the clients here, see `lockstep promote --help`"});
  }
}

}  // namespace lockstep
