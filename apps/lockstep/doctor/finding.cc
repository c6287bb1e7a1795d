#include "apps/lockstep/doctor/finding.h"

#include <array>

#include "core/base/assert.h"

namespace lockstep {

namespace {

// The words are in the order of the enumeration.
constexpr std::array<std::string_view, kCauseCount> kWords = {
    "certificate-ended",
    "nobody-answers",
    "no-quorum",
    "no-leader",
    "method-disabled",
    "not-serving",
    "two-services",
    "two-clusters",
    "corrupt",
    "no-space",
    "keys-full",
    "disk-full",
    "promotion-unfinished",
    "standby-stopped",
    "standby-differs",
    "member-silent",
    "work-held",
    "work-stuck",
    "work-failed",
    "outbox-stuck",
    "index-wrong",
    "check-skipped",
    "repairing",
    "repaired",
    "never-started",
    "cut-off",
    "leaders-differ",
    "certificate-ends",
    "quota-nearly-full",
    "keys-nearly-full",
    "disk-nearly-full",
    "few-descriptors",
    "lagging",
    "standby-lagging",
    "wrong-address",
    "learner-waits",
    "two-voters",
    "clocks-differ",
    "versions-differ",
    "downgrade",
    "leader-changes",
    "slow-links",
    "slow-disk",
    "little-memory",
    "user-needed",
    "out-of-reach",
    "work-in-progress",
    "table-undeclared",
    "standby",
    "number-of-voters",
    "unfinalized",
    "builds-differ",
    "earlier-level",
    "open-to-all",
    "open-pages",
    "login-refused",
};
static_assert(!kWords.back().empty());

}  // namespace

std::string_view to_text(Severity severity) {
  switch (severity) {
    case Severity::broken: return "broken";
    case Severity::at_risk: return "at risk";
    case Severity::advice: return "advice";
  }
  ASSERT(false);
}

std::string_view to_text(Cause cause) { return kWords[static_cast<std::size_t>(cause)]; }

Severity severity_of(Cause cause) {
  if (cause < Cause::member_silent) return Severity::broken;
  return cause < Cause::out_of_reach ? Severity::at_risk : Severity::advice;
}

}  // namespace lockstep
