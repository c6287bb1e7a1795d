// Rules for the crashes of a service's handlers: entries that block members, disabled handlers, and skipped entries.
#include <cstdint>
#include <string>
#include <utility>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

std::string integer_text(double value) { return std::to_string(static_cast<std::uint64_t>(value)); }

void judge_blocked(const ClusterFacts& facts, Findings& findings) {
  Finding finding{Cause::crashed_entry};
  double entry = 0;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    const double own = member.answer->metrics.value("lockstep_service_blocked_entry").value_or(0);
    if (own == 0) {
      if (!member.listed.is_learner) finding.cause = Cause::member_blocked;
      continue;
    }
    entry = own;
    finding.members.push_back(name_of(member.listed));
    for (const std::string& error : member.answer->status.errors) {
      if (error.starts_with("the handler ")) finding.seen = name_of(member.listed) + ": " + error;
    }
  }
  if (entry == 0) return;
  finding.what =
      "A handler has crashed in log entry " + integer_text(entry) + ", so " + base::joined(finding.members) + " cannot serve clients";
  finding.todo = "The log of " + unit_of(facts) +
                 " has the stack trace, unless the process was killed; in that case give it more memory, and run `lockstep crashes retry`. "
                 "Otherwise start the members that are down, or run a build that does not crash in this entry. As the last "
                 "resort, `lockstep crashes skip` fails the entry, which may lose an acknowledged write";
  finding.commands = {command(facts, "crashes list")};
  findings.push_back(std::move(finding));
}

}  // namespace

void judge_crashes(const ClusterFacts& facts, Findings& findings) {
  judge_blocked(facts, findings);
  const ProbeResult* const newest = most_applied(facts);
  if (newest == nullptr) return;
  for (const Metrics::Sample& sample : newest->metrics.all("lockstep_service_disabled_method")) {
    if (sample.value == 0) continue;
    const std::string name(sample.label("method"));
    findings.push_back(
        {.cause = Cause::method_disabled,
         .what = "The handler " + name + " is disabled, because it has crashed twice, or two of its timers, tasks or results have failed",
         .seen = "its calls are refused, and its timers and outbox requests wait",
         .todo = "Run a fixed build of " + unit_of(facts) + " on all members, which enables it. If the cause is gone, enable it now",
         .commands = {command(facts, "crashes enable " + runs::shell_word(name))}});
  }
  for (const Metrics::Sample& sample : newest->metrics.all("lockstep_service_refused_requests")) {
    if (sample.value == 0) continue;
    const std::string name(sample.label("method"));
    findings.push_back(
        {.cause = Cause::method_disabled,
         .what = "The handler " + name + " refuses requests that have crashed it twice (" + integer_text(sample.value) + " so far)",
         .seen = "such a call fails, and such an outbox request waits",
         .todo = "Run a fixed build of " + unit_of(facts) + " on all members. If the cause is gone, allow the requests now",
         .commands = {command(facts, "crashes enable " + runs::shell_word(name))}});
  }
  for (const Metrics::Sample& last : newest->metrics.all("lockstep_service_last_skipped_entry")) {
    const std::string count = integer_text(newest->metrics.sum("lockstep_service_skipped_entries_total"));
    const std::string place = last.value == 0 ? " before a restore" : " in log entry " + integer_text(last.value);
    findings.push_back(
        {.cause = Cause::entry_skipped,
         .what = "The cluster has skipped handlers that crashed (" + count + " so far)",
         .seen =
             "the last was " + std::string(last.label("method")) + place + ", as the " + std::string(last.label("decided_by")) + " decided",
         .todo =
             "Fix the handler, and then retry its failed work. Work that was skipped below feature level 17 is not kept, so make up for it",
         .commands = {command(facts, "crashes list")}});
  }
}

}  // namespace lockstep
