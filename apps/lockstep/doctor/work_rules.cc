// Rules for a service's unfinished work, whose kinds core/service/crash/crashes.proto lists, and for its idempotency keys.
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

// Each member reports these kinds for its own build and flags.
std::optional<Finding> schema_finding(const std::string& kind, const std::string& name, const std::string& count) {
  if (kind == "upgrade") {
    return Finding{.cause = Cause::work_in_progress,
                   .what = "An upgrade of the service has not finished",
                   .todo = "The cluster takes a new version or schema once all members are up, and run the same build"};
  }
  if (kind == "awaited") {
    return Finding{
        .cause = Cause::work_in_progress,
        .what = "The service's next version waits for the tasks " + name,
        .todo =
            "Let them finish, which during a hold needs `lockstep snapshot release`. If they never end, and that version does not need their result, run `lockstep upgrade ignore-tasks " +
            runs::shell_word(name) + " --accept-data-loss`"};
  }
  if (kind == "drop" || kind == "migrating") {
    return Finding{
        .cause = kind == "drop" ? Cause::work_stuck : Cause::work_in_progress,
        .what = "The service's next version waits until " + name + " can be dropped",
        .todo =
            "Let the work that is in the way finish. Do not discard a migration, because the rows that it has not copied are then erased"};
  }
  if (kind == "erasing") {
    return Finding{.cause = Cause::work_in_progress,
                   .what = "The dropped table " + name + " still has " + count + " rows",
                   .todo = "Wait. The leader removes them once the cluster has feature level 23"};
  }
  if (kind == "dropped-in-use") {
    return Finding{.cause = Cause::work_failed,
                   .what = "A handler has failed because it uses " + name + ", which is dropped",
                   .todo = "Run a build that tests `at.version` before it uses that"};
  }
  if (kind == "undeclared") {
    return Finding{.cause = Cause::table_undeclared,
                   .what = "The table " + name + " has " + count + " rows, but the service does not declare it",
                   .todo = "If a release has renamed it, declare it again. Otherwise let the next version drop() it"};
  }
  if (kind == "comparing") {
    return Finding{.cause = Cause::work_in_progress,
                   .what = "A member compares its indexes and copies with a new build, and has " + count + " rows left",
                   .todo = "Wait. It serves clients when it has finished, and a restart would begin the comparison anew"};
  }
  if (kind == "checking-claim") {
    return Finding{.cause = Cause::work_in_progress,
                   .what = "A member checks keeps_indexes() of the migration " + name + " for all rows",
                   .todo = "Wait. The upgrade can go on when the leader has finished"};
  }
  if (kind == "untrue-claim") {
    return Finding{.cause = Cause::work_stuck,
                   .what = "The upgrade waits, because keeps_indexes() of the migration " + name + " does not hold for all rows",
                   .todo = "Change the row, or run a build without keeps_indexes() on all members and finalize it"};
  }
  if (kind == "wrong-index") {
    return Finding{.cause = Cause::index_wrong,
                   .what = "The index " + name + " does not match its table, so it may miss rows or admit duplicates",
                   .todo = "Let the next version add an index with a new name, and drop() this one. `upgrade check` lists the rows"};
  }
  if (kind != "unchecked") return std::nullopt;
  return Finding{.cause = Cause::check_skipped,
                 .what = "A member runs with --unsafe-skip-" + name + "-check, so it would accept a wrong build",
                 .todo = "Remove that flag, and restart the member"};
}

Finding work_finding(const ClusterFacts& facts, const std::string& kind, const std::string& name, const std::string& count) {
  const std::string list = command(facts, "crashes list");
  const std::string deploy = "Run a fixed build of " + unit_of(facts) + " on all members";
  if (kind == "founding") {
    return {
        .cause = Cause::not_serving,
        .what = "The cluster is new or restored, and serves no clients yet",
        .todo =
            "It serves once it has a majority, and has run its hooks and filled its indexes. Another finding names any of them that is stuck",
        .commands = {list}};
  }
  if (kind == "held" || kind == "held-outboxes") {
    return {.cause = Cause::work_held,
            .what = kind == "held" ? "A restore holds all timers, tasks and outboxes" : "A restore holds all outboxes",
            .todo = "If this is a copy of a cluster that still runs, leave it so. Otherwise release them, which repeats what was pending",
            .commands = {command(facts, "snapshot release")}};
  }
  if (kind == "filling") {
    return {.cause = Cause::work_in_progress,
            .what = "The index " + name + " is being filled",
            .todo = "Wait. The handlers that need it, and the next version, go on when it is complete"};
  }
  if (kind == "index") {
    return {.cause = Cause::work_stuck,
            .what = "The index " + name + " is incomplete, and nothing fills it",
            .todo = deploy + ", which resumes the filling. If the cause is gone, resume it now",
            .commands = {command(facts, "crashes enable " + runs::shell_word("$" + name + ".fill"))}};
  }
  if (kind == "converting") {
    return {.cause = Cause::work_in_progress,
            .what = "The migration " + name + " is running",
            .todo = "Wait. The next version begins when it has finished"};
  }
  if (kind == "migration") {
    return {.cause = Cause::work_stuck,
            .what = "The migration " + name + " has stopped, so the service's version cannot rise, and handlers that need it wait",
            .todo =
                "If its function throws, keep that, add or_else() for such rows, and deploy the build. Or change "
                "that row with `edit`, and resume it",
            .commands = {command(facts, "crashes enable " + runs::shell_word("$" + name + ".fill"))}};
  }
  if (kind == "hook") {
    return {.cause = Cause::work_stuck,
            .what = "The hook " + name + " has not finished, so the service's version cannot rise",
            .todo =
                "A hook that waits runs after the indexes and hooks before it. One that has crashed runs once all members have a "
                "fixed build, or with `lockstep crashes retry-work ID`",
            .commands = {list}};
  }
  if (kind == "failed") {
    return {.cause = Cause::work_failed,
            .what = "The handler " + name + " has failed work (" + count + " in the list)",
            .todo = deploy + ", or remove the cause, and then retry the work. `lockstep crashes discard-work` gives it up",
            .commands = {list, command(facts, "crashes retry-work --all")}};
  }
  if (kind == "lost") {
    return {.cause = Cause::work_failed,
            .what = "Failed work did not fit into its list, and is lost (" + count + " so far)",
            .todo = "The members' logs name handlers and keys. Make up for their work, and then reset the count",
            .commands = {command(facts, "crashes discard-work --lost --accept-data-loss")}};
  }
  if (kind == "timers") {
    return {.cause = Cause::work_stuck,
            .what = "Timers or tasks of " + name + " are due, but cannot run",
            .todo = "They run by themselves once their handler is enabled, their index is complete and the store has space",
            .commands = {list}};
  }
  if (kind == "retrying") {
    return {.cause = Cause::work_in_progress,
            .what = "The outbox " + name + " is retrying " + count + " of its requests",
            .todo = "If this lasts, remove the cause of the last error"};
  }
  if (kind == "outbox") {
    return {.cause = Cause::outbox_stuck,
            .what = "The outbox " + name + " cannot finish " + count + " of its requests",
            .todo =
                "Remove the cause of the last error; the leader keeps retrying. If the receiver refuses them for good, run a build whose "
                "function returns the refusal as a response. If calls of the function hang, restart the leader",
            .commands = {list}};
  }
  return {.cause = Cause::work_stuck,
          .what = "The service has unfinished work of the kind " + kind + (name.empty() ? "" : " in " + name),
          .todo = "For advice, run the `lockstep doctor` of the members' release",
          .commands = {list}};
}

// The leader of the highest term, if it responds.
const ProbeResult* leading_member(const ClusterFacts& facts) {
  const ProbeResult* found = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || member.answer->status.leader != member.answer->status.member) continue;
    if (found == nullptr || member.answer->status.term > found->status.term) found = &*member.answer;
  }
  return found;
}

std::string reason_of(const ProbeResult& source, const std::string& kind, const std::string& name) {
  const auto reason = source.work_reasons.find({kind, name});
  if (reason == source.work_reasons.end()) return "`lockstep crashes list` shows the reason to an administrator";
  return (is_outbox_kind(kind) ? "the last error: " : "") + reason->second;
}

void add_schema_findings(const ClusterFacts& facts, Findings& findings) {
  std::set<std::pair<std::string, std::string>> seen;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    for (const Metrics::Sample& sample : member.answer->metrics.all("lockstep_service_unfinished_work")) {
      const std::string kind(sample.label("kind"));
      const std::string name(sample.label("name"));
      if (sample.value <= 0 || !seen.emplace(kind, name).second) continue;
      std::optional<Finding> finding = schema_finding(kind, name, std::to_string(static_cast<std::uint64_t>(sample.value)));
      if (finding) findings.emplace_back(std::move(*finding)).seen = reason_of(*member.answer, kind, name);
    }
  }
}

void add_work_findings(const ClusterFacts& facts, const ProbeResult& source, bool of_outboxes, Findings& findings) {
  for (const Metrics::Sample& sample : source.metrics.all("lockstep_service_unfinished_work")) {
    const std::string kind(sample.label("kind"));
    const std::string name(sample.label("name"));
    if (sample.value <= 0 || is_outbox_kind(kind) != of_outboxes || schema_finding(kind, name, {})) continue;

    Finding finding = work_finding(facts, kind, name, std::to_string(static_cast<std::uint64_t>(sample.value)));
    finding.seen = reason_of(source, kind, name);
    findings.push_back(std::move(finding));
  }
}

void add_key_findings(const ProbeResult& source, Findings& findings) {
  const auto count = static_cast<std::uint64_t>(source.metrics.sum("lockstep_service_idempotency_keys"));
  const auto limit = static_cast<std::uint64_t>(source.metrics.sum("lockstep_service_idempotency_keys_max"));
  if (limit == 0 || 5 * count <= 4 * limit) return;
  Finding finding{.cause = count >= limit ? Cause::keys_full : Cause::keys_nearly_full,
                  .what = std::string("Writes with new idempotency keys ") + (count >= limit ? "are refused" : "will soon be refused"),
                  .todo = "Raise count_max in the service's idempotency_keys(), or shorten their lifetime. Keys expire by themselves"};
  finding.seen = base::format("{} of {} keys are stored", count, limit);
  findings.push_back(std::move(finding));
}

}  // namespace

void judge_work(const ClusterFacts& facts, Findings& findings) {
  if (const ProbeResult* const newest = most_applied(facts)) {
    add_work_findings(facts, *newest, false, findings);
    add_key_findings(*newest, findings);
  }
  if (const ProbeResult* const leader = leading_member(facts)) add_work_findings(facts, *leader, true, findings);
  add_schema_findings(facts, findings);
}

}  // namespace lockstep
