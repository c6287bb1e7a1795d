#include "core/node/repair/judgement.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace node {

namespace {

// Returns a report from a cluster of the voters 1 to 3 and the learner 4, which member 2 leads. With `is_replaced`, 4 is the successor of
// 3.
RepairReport report_of(std::uint64_t member, std::uint64_t hash = 7, bool is_replaced = false) {
  etcdserverpb::MemberListResponse list;
  for (std::uint64_t id = 1; id <= 4; ++id) {
    if (is_replaced && id == 3) continue;
    etcdserverpb::Member& one = *list.add_members();
    one.set_id(id);
    one.set_islearner(id == 4);
    one.add_peerurls("http://m" + std::to_string(id));
  }
  RepairReport report;
  report.set_members(list.SerializeAsString());
  if (is_replaced) report.add_successors(4);
  report.set_has_feature_level(true);
  report.set_is_leader(member == 2);
  report.mutable_state()->set_member_id(member);
  lockstep::records::StateMark& mark = *report.mutable_state()->add_marks();
  mark.set_index(10);
  mark.set_low(hash);
  return report;
}

enum class Lost : std::uint8_t { store, wal };

RepairReport damage_report_of(std::uint64_t member, Lost lost = Lost::store, RepairReport::Condition condition = RepairReport::DAMAGED) {
  RepairReport report;
  report.set_condition(condition);
  report.mutable_state()->set_member_id(member);
  if (lost == Lost::store) report.mutable_state()->set_cluster_id(9);
  return report;
}

// Returns how member 1 judges the reports.
SurveyResult judged(const std::vector<RepairReport>& reports, Lost lost = Lost::store) {
  return judge_reports({{}, base::MemberId(1), {}, lost == Lost::store}, reports, 3 - reports.size());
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
      {"the level has yet to rise", {old_level, report_of(3)}, false, ""},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    const SurveyResult result = judged(c.reports);
    CHECK_EQ(result.leader, base::MemberId(c.proceeds ? 2 : 0));
    CHECK_EQ(result.refusal.empty(), c.refusal.empty());
    CHECK_MESSAGE(result.refusal.find(c.refusal) != std::string::npos, result.refusal);
  }
}

TEST_CASE("a repair waits only for what can still happen, and says what that is") {
  const RepairReport leader_of_successor = report_of(2, 7, true);
  const RepairReport successor = report_of(4, 7, true);
  RepairReport knows_promotion = successor;
  etcdserverpb::MemberListResponse promoted;
  REQUIRE(promoted.ParseFromString(successor.members()));
  for (etcdserverpb::Member& member : *promoted.mutable_members()) member.set_islearner(false);
  knows_promotion.set_members(promoted.SerializeAsString());
  const auto while_joint = [](RepairReport report) {
    report.set_is_leader(false);
    for (const std::uint64_t voter : {1U, 2U}) report.add_outgoing_voters(voter);
    return report;
  };
  RepairReport follower = report_of(2);
  follower.set_is_leader(false);
  const RepairReport gets_store = damage_report_of(3, Lost::store, RepairReport::REPAIRING);
  const RepairReport gets_id = damage_report_of(3, Lost::wal, RepairReport::REPAIRING);
  struct Case {
    std::string_view name;
    Lost lost;
    std::vector<RepairReport> reports;
    std::string_view obstacle;  // empty: the repair is refused
  };
  const std::vector<Case> cases = {
      {"no member responds", Lost::store, {}, "no sound member responds"},
      {"a voter is down", Lost::store, {report_of(2)}, "member 3 does not respond"},
      {"an election", Lost::store, {follower, report_of(3)}, "no sound member is the leader"},
      {"a joint configuration needs this one's vote", Lost::wal, {while_joint(report_of(2)), while_joint(report_of(3))}, ""},
      {"a member has left the joint configuration", Lost::wal, {while_joint(report_of(2)), report_of(3)}, "no sound member is the leader"},
      {"a silent voter may have left it", Lost::wal, {while_joint(report_of(2))}, "member 3 does not respond"},
      {"the voters disagree", Lost::store, {report_of(2), report_of(3, 8)}, "different states"},
      {"another voter gets a new store", Lost::wal, {report_of(2), gets_store}, "member 3 is repairing itself"},
      {"another voter gets a new ID with this one's vote", Lost::store, {report_of(2), gets_id}, "member 3 is repairing itself"},
      {"two voters need a new ID, and cannot commit one", Lost::wal, {report_of(2), gets_id}, ""},
      {"a successor is promoted with this one's vote", Lost::store, {leader_of_successor, successor}, "member 4 is not promoted yet"},
      {"a successor cannot be promoted without it", Lost::wal, {leader_of_successor, successor}, ""},
      {"another member knows of the promotion", Lost::wal, {leader_of_successor, knows_promotion}, "member 4 is not promoted yet"},
      {"a silent successor may be a voter by now", Lost::wal, {leader_of_successor}, "member 4 does not respond"},
      {"a silent voter may know of the promotion", Lost::wal, {successor}, "member 2 does not respond"},
      {"the successor is damaged too", Lost::store, {leader_of_successor, damage_report_of(4)}, ""},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    const SurveyResult result = judged(c.reports, c.lost);
    CHECK_EQ(result.leader, base::MemberId::none);
    CHECK_EQ(result.refusal.empty(), !c.obstacle.empty());
    CHECK_MESSAGE(result.obstacle.find(c.obstacle) != std::string::npos, result.obstacle);
  }
}

TEST_CASE("a repair does not wait for a member whose successor runs") {
  RepairReport successor = report_of(4, 7, true);
  successor.mutable_state()->mutable_marks(0)->set_index(0);
  RepairReport restarted = report_of(2);
  restarted.set_is_leader(false);
  etcdserverpb::MemberListResponse list;
  REQUIRE(list.ParseFromString(restarted.members()));
  list.mutable_members(2)->set_peerurls(0, "http://m4");
  SUBCASE("the other voter lists both IDs") { restarted.add_successors(4); }
  SUBCASE("the other voter lists only the old ID") { list.mutable_members()->RemoveLast(); }
  restarted.set_members(list.SerializeAsString());

  CHECK(judged({restarted, successor}, Lost::wal).refusal.starts_with("1 of 2 voters are damaged"));
  const SurveyResult with_wal = judged({restarted, successor}, Lost::store);
  CHECK_EQ(with_wal.refusal, "");
  CHECK_EQ(with_wal.obstacle, "member 4 is not promoted yet; no sound member is the leader");

  // A successor that is damaged too sends no member list.
  RepairReport damaged = damage_report_of(4);
  damaged.add_peer_urls("http://m4");
  for (const Lost lost : {Lost::wal, Lost::store})
    CHECK(judged({restarted, damaged}, lost).refusal.starts_with("2 of 3 voters are damaged"));

  // If the successor was removed, then member 3 is the later one at those URLs, and may still start.
  restarted.add_removed(4);
  const SurveyResult after_removal = judged({restarted, successor}, Lost::wal);
  CHECK_EQ(after_removal.refusal, "");
  CHECK(after_removal.obstacle.starts_with("member 3 does not respond"));
}

TEST_CASE("a confirmed repair continues while a member of its quorum leads, and is judged anew otherwise") {
  Confirmation confirmation;
  base::Instant now;
  const auto review = [&](const std::vector<RepairReport>& reports, base::Duration later) {
    SurveyResult result = judged(reports);
    now = now + later;
    confirmation.review(result, now);
    return result;
  };
  const std::vector<RepairReport> second_damage = {report_of(2), damage_report_of(3)};
  CHECK_FALSE(review(second_damage, {}).refusal.empty());
  CHECK_FALSE(confirmation.holds());
  REQUIRE_EQ(review({report_of(2), report_of(3)}, {}).leader, base::MemberId(2));

  SUBCASE("the other member of the quorum is damaged") {
    const SurveyResult result = review(second_damage, 10 * Confirmation::kLifetime);
    CHECK_EQ(result.leader, base::MemberId(2));
    CHECK_EQ(result.refusal, "");
  }
  SUBCASE("the leader's state is in doubt") {
    CHECK_EQ(review({report_of(2), report_of(3, 8)}, {}).leader, base::MemberId::none);
    RepairReport alarmed = report_of(2);
    alarmed.add_alarmed(2);
    CHECK_EQ(review({alarmed}, {}).leader, base::MemberId::none);
  }
  SUBCASE("no sound member leads") {
    const std::vector<RepairReport> no_leader = {damage_report_of(2), report_of(3)};
    CHECK_EQ(review(no_leader, Confirmation::kLifetime / 2).refusal, "");
    CHECK(review(no_leader, Confirmation::kLifetime / 2).refusal.starts_with("2 of 3 voters are damaged"));
    CHECK_FALSE(confirmation.holds());
    CHECK_EQ(review(second_damage, {}).leader, base::MemberId::none);
  }
}

TEST_CASE("a member without data finds its old ID by its peer URLs") {
  const std::vector<RepairReport> reports = {report_of(2), report_of(3)};
  CHECK_EQ(judge_reports({{}, {}, {"http://m1"}}, reports, 1).listed_id, base::MemberId(1));
  CHECK_EQ(judge_reports({{}, {}, {"http://other"}}, reports, 1).listed_id, base::MemberId::none);
}

}  // namespace node
