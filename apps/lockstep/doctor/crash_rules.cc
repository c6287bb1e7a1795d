// Rules for the crashes of a service's handlers: disabled handlers, and refused requests.
#include <cstdint>
#include <string>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/doctor/rules.h"

namespace lockstep {

namespace {

std::string integer_text(double value) { return std::to_string(static_cast<std::uint64_t>(value)); }

}  // namespace

void judge_crashes(const ClusterFacts& facts, Findings& findings) {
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
         .what = "The handler " + name + " refuses requests that have crashed it (" + integer_text(sample.value) + " so far)",
         .seen = "such a call fails, and such an outbox request waits",
         .todo = "Run a fixed build of " + unit_of(facts) + " on all members. If the cause is gone, allow the requests now",
         .commands = {command(facts, "crashes enable " + runs::shell_word(name))}});
  }
}

}  // namespace lockstep
