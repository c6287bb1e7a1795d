#include "core/service/crash/judgement.h"

#include <doctest/doctest.h>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/crash/record.h"

namespace service {
namespace {

// Two voters and a learner have all died in their first attempt at entry 10.
CrashFacts facts_with_proof() {
  CrashFacts facts;
  facts.may_skip = true;
  facts.record.set_entry(10);
  facts.record.set_request_id(77);
  facts.record.set_is_first_attempt(true);
  for (std::uint64_t id = 1; id <= 3; ++id) {
    lockstep::CrashReport report;
    report.set_applied(9);
    report.set_skips_automatically(true);
    *report.mutable_record() = facts.record;
    facts.members.push_back({base::MemberId(id), id < 3, report});
  }
  return facts;
}

}  // namespace

TEST_CASE("an entry is skipped automatically only with a proof from every member, and never after one has applied it") {
  using Kind = CrashJudgement::Kind;
  using Record = lockstep::CrashReport::Record;
  struct Case {
    std::string_view name;
    std::function<void(CrashFacts&, lockstep::CrashReport&, Record&)> change;  // the report and the record are the learner's
    Kind alone;
    Kind with_operator;
  };
  const std::vector<Case> cases = {
      {"all prove it", [](auto&, auto&, auto&) {}, Kind::skip, Kind::skip},
      {"silent", [](auto& facts, auto&, auto&) { facts.members[2].report.reset(); }, Kind::needs_operator, Kind::skip},
      {"killed", [](auto&, auto& report, auto&) { report.clear_record(); }, Kind::needs_operator, Kind::skip},
      {"in a replay", [](auto&, auto&, auto& record) { record.set_is_first_attempt(false); }, Kind::needs_operator, Kind::skip},
      {"another timer", [](auto&, auto&, auto& record) { record.set_step(1); }, Kind::needs_operator, Kind::skip},
      {"another history", [](auto&, auto&, auto& record) { record.set_request_id(78); }, Kind::needs_operator, Kind::skip},
      {"an earlier entry", [](auto&, auto&, auto& record) { record.set_entry(4); }, Kind::needs_operator, Kind::skip},
      {"flag", [](auto&, auto& report, auto&) { report.set_skips_automatically(false); }, Kind::needs_operator, Kind::skip},
      {"replaced", [](auto& facts, auto&, auto&) { facts.has_membership_change = true; }, Kind::needs_operator, Kind::skip},
      {"retrying", [](auto&, auto&, auto& record) { record.set_retry_id(1); }, Kind::needs_operator, Kind::skip},
      {"storing", [](auto&, auto&, auto& record) { record.set_has_returned(true); }, Kind::wait, Kind::wait},
      {"level", [](auto& facts, auto&, auto&) { facts.may_skip = false; }, Kind::wait, Kind::wait},
      {"applied", [](auto&, auto& report, auto&) { report.set_applied(10); }, Kind::applied_elsewhere, Kind::applied_elsewhere},
      {"a later entry", [](auto&, auto&, auto& record) { record.set_entry(11); }, Kind::applied_elsewhere, Kind::applied_elsewhere},
  };
  for (const Case& one : cases) {
    CAPTURE(one.name);
    CrashFacts facts = facts_with_proof();
    one.change(facts, *facts.members[2].report, *facts.members[2].report->mutable_record());
    const CrashJudgement alone = judge_crash(facts);
    CHECK(alone.kind == one.alone);
    CHECK_FALSE(alone.is_by_operator);
    CHECK(alone.voters_past_it.empty());
    facts.members[1].report->mutable_record()->set_operator_skips(true);
    CHECK(judge_crash(facts).kind == one.with_operator);
    CHECK(judge_crash(facts).is_by_operator == (one.alone == Kind::needs_operator));
  }
}

TEST_CASE("an operator's skip is not for a later crash in another handler of the entry") {
  CrashFacts facts = facts_with_proof();
  facts.members[1].report->mutable_record()->set_operator_skips(true);
  facts.record.set_step(1);
  CHECK(judge_crash(facts).kind == CrashJudgement::Kind::needs_operator);
}

TEST_CASE("only the exact name of a crash record is one") {
  const CrashRecord record{base::LogIndex(255), UINT64_MAX, 3, CrashRecord::kNoPromise, 1, 0xabc};
  const std::string name = std::string(path_of(record).data()).substr(kCrashesDirectory.size() + 1);
  CHECK(parse_crash_record(name) == record);
  for (const std::string& other :
       {std::string(), std::string(".nfs01"), name + "~", name + "-1", "2" + name.substr(1), name.substr(0, 20)}) {
    CHECK_FALSE(parse_crash_record(other));
  }
}

}  // namespace service
