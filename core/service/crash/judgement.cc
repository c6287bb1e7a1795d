#include "core/service/crash/judgement.h"

#include <algorithm>

#include "core/base/assert.h"

namespace service::inline lockstep_internal {

namespace {

std::string member_text(const ReportedMember& member) { return "member " + to_text(member.id); }

// A member that has died in a later entry has passed this one, even if it is replaying it now.
bool has_applied(const ReportedMember& member, std::uint64_t entry) {
  return member.report && (member.report->applied() >= entry || member.report->record().entry() > entry);
}

// Returns null unless the member has died in the same entry.
const lockstep::CrashReport::Record* record_of_entry(const ReportedMember& member, const lockstep::CrashReport::Record& own) {
  if (!member.report) return nullptr;
  const lockstep::CrashReport::Record& record = member.report->record();
  return record.entry() == own.entry() && record.request_id() == own.request_id() ? &record : nullptr;
}

// Why this member keeps the cluster from skipping the entry automatically; empty if it does not.
std::string missing_proof(const ReportedMember& member, const lockstep::CrashReport::Record& own) {
  if (!member.report) return " does not respond, and may have applied the entry";
  const lockstep::CrashReport::Record* const record = record_of_entry(member, own);
  if (record == nullptr) return " has not crashed in the entry";
  if (record->retry_id() != 0) return " is about to run the entry again";
  if (record->step() != own.step()) return " crashed in another handler of the entry";
  if (record->was_killed()) return " was killed in the entry repeatedly, perhaps for its use of memory or time, which proves nothing";
  if (!record->is_first_attempt()) return " may have applied the entry before it crashed in it";
  if (!member.report->skips_automatically()) return " runs with --skip-crashed-entries=false";
  return {};
}

std::optional<CrashJudgement> judge_if_applied(const CrashFacts& facts) {
  using Kind = CrashJudgement::Kind;
  const auto& sources = facts.record.sources();
  std::vector<base::MemberId> confirmed;
  const ReportedMember* named = nullptr;
  for (const ReportedMember& member : facts.members) {
    if (!has_applied(member, facts.record.entry())) continue;
    if (named == nullptr || (member.is_voter && confirmed.empty())) named = &member;
    if (member.is_voter && std::count(sources.begin(), sources.end(), member.id.value()) > 0) confirmed.push_back(member.id);
  }
  if (named == nullptr) return std::nullopt;

  const char* const advice = named->is_voter ? "this member waits for a snapshot"
                                             : "a learner sends no snapshot, so run a build that does not crash in it, or see "
                                               "`lockstep crashes retry --help`";
  return {{Kind::applied_elsewhere, false, confirmed, member_text(*named) + " has applied the entry, so nothing is skipped; " + advice}};
}

}  // namespace

CrashJudgement judge_crash(const CrashFacts& facts) {
  using Kind = CrashJudgement::Kind;
  ASSERT(facts.record.entry() != 0);
  ASSERT(!facts.members.empty());
  if (const std::optional<CrashJudgement> applied = judge_if_applied(facts)) return *applied;
  if (!facts.may_skip) {
    return {
        Kind::wait, false, {}, "the entry has the rules of release 0.3.0, so it cannot be skipped; run a build that does not crash in it"};
  }
  bool operator_skips = false;
  std::string obstacle = facts.has_membership_change ? "the membership has changed since the entry" : "";
  for (const ReportedMember& member : facts.members) {
    const lockstep::CrashReport::Record* const record = record_of_entry(member, facts.record);
    ASSERT(!has_applied(member, facts.record.entry()));
    if (record != nullptr && record->has_returned()) {
      const std::string why = " was killed while it stored the entry's rows, so the write may be acknowledged, and cannot be skipped";
      return {Kind::wait, false, {}, member_text(member) + why + "; give it more memory, and run `lockstep crashes retry`"};
    }
    // The operator has not seen a later crash in another of the entry's handlers.
    operator_skips = operator_skips || (record != nullptr && record->operator_skips() && record->step() == facts.record.step());
    const std::string missing = missing_proof(member, facts.record);
    if (obstacle.empty() && !missing.empty()) obstacle = member_text(member) + missing;
  }
  if (obstacle.empty()) return {Kind::skip, false, {}, {}};
  if (operator_skips) return {Kind::skip, true, {}, {}};
  obstacle += facts.record.was_killed() ? "; remove that cause and run `lockstep crashes retry`" : "; start the members that are down";
  return {Kind::needs_operator, false, {}, obstacle + ", run a build that does not crash in it, or see `lockstep crashes skip --help`"};
}

}  // namespace service
