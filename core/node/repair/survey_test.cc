#include "core/node/repair/survey.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace node {

namespace {

// From a cluster of the voters 1 to 3 and the learner 4, which member 2 leads.
RepairReport report_of(std::uint64_t member, std::uint64_t hash = 7) {
  etcdserverpb::MemberListResponse list;
  for (std::uint64_t id = 1; id <= 4; ++id) {
    etcdserverpb::Member& one = *list.add_members();
    one.set_id(id);
    one.set_islearner(id == 4);
    one.add_peerurls("http://m" + std::to_string(id));
  }
  RepairReport report;
  report.set_members(list.SerializeAsString());
  report.set_has_feature_level(true);
  report.set_is_leader(member == 2);
  report.mutable_state()->set_member_id(member);
  lockstep::records::StateMark& mark = *report.mutable_state()->add_marks();
  mark.set_index(10);
  mark.set_low(hash);
  return report;
}

RepairReport damage_report_of(std::uint64_t member) {
  RepairReport report;
  report.set_condition(RepairReport::DAMAGED);
  report.mutable_state()->set_member_id(member);
  return report;
}

}  // namespace

TEST_CASE("a repair needs a majority of the voters with the leader's state, and is refused only on evidence") {
  RepairReport old_level = report_of(2);
  old_level.set_has_feature_level(false);
  RepairReport alarm = report_of(2);
  alarm.add_alarmed(3);
  struct Case {
    std::string_view name;
    std::vector<RepairReport> reports;
    bool proceeds;
    std::string_view refusal;
  };
  const std::vector<Case> cases = {
      {"both other voters agree", {report_of(2), report_of(3)}, true, ""},
      {"a damaged learner does not matter", {report_of(2), report_of(3), damage_report_of(4)}, true, ""},
      {"no member responds", {}, false, ""},
      {"a voter is unreachable", {report_of(2)}, false, ""},
      {"a learner does not complete the majority", {report_of(2), report_of(4)}, false, ""},
      {"the other voters disagree", {report_of(2), report_of(3, 8)}, false, ""},
      {"another voter is damaged", {report_of(2), damage_report_of(3)}, false, "2 of 3 voters are damaged"},
      {"an unreachable voter has an alarm", {alarm}, false, "2 of 3 voters are damaged"},
      {"the level is too low", {old_level, report_of(3)}, false, "feature level 7"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    const SurveyResult result = judge_reports({{}, base::MemberId(1)}, c.reports, 3 - c.reports.size());
    CHECK_EQ(result.leader, base::MemberId(c.proceeds ? 2 : 0));
    CHECK_EQ(result.refusal.empty(), c.refusal.empty());
    CHECK_MESSAGE(result.refusal.find(c.refusal) != std::string::npos, result.refusal);
  }
}

TEST_CASE("a member without data finds its old ID by its peer URLs") {
  const std::vector<RepairReport> reports = {report_of(2), report_of(3)};
  CHECK_EQ(judge_reports({{}, {}, {"http://m1"}}, reports, 1).listed_id, base::MemberId(1));
  CHECK_EQ(judge_reports({{}, {}, {"http://other"}}, reports, 1).listed_id, base::MemberId::none);
}

}  // namespace node
