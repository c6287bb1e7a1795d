#include "sim/node/members/member_oracle.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/node/errors.h"
#include "core/node/group.h"

namespace sim {

namespace {

raft::Configuration group_of(const std::vector<std::pair<std::uint64_t, std::string>>& members, bool last_learns = false) {
  raft::Configuration configuration;
  for (const auto& [id, url] : members) {
    const bool learns = last_learns && id == members.back().first;
    configuration.members.push_back(node::configuration_member(base::MemberId(id), {url}, learns));
  }
  return configuration;
}

etcdserverpb::MemberListResponse members_of(const std::vector<std::pair<std::uint64_t, std::string>>& members) {
  etcdserverpb::MemberListResponse list;
  for (const auto& [id, url] : members) {
    etcdserverpb::Member& member = *list.add_members();
    member.set_id(id);
    member.set_name("whatever it has published");
    member.add_peerurls(url);
  }
  return list;
}

// One member, which moves, and is moved back.
struct MemberOracleFixture {
  void commit(const raft::Configuration& configuration) {
    ++index;
    oracle.on_committed({{base::Term(1), base::LogIndex(index)},
                         base::EntryKind::configuration,
                         std::make_shared<const std::string>(raft::encode(configuration))});
  }
  std::string verdict() const { return findings.verdict().message; }

  std::uint64_t index = 0;
  Findings findings;
  MemberOracle oracle{group_of({{1, "a"}}), findings};
};

}  // namespace

TEST_CASE("a list is one of the groups that there were, whole") {
  struct Case {
    std::string name;
    etcdserverpb::MemberListResponse list;
    bool is_good;
  };
  etcdserverpb::MemberListResponse learner = members_of({{1, "b"}, {2, "c"}});
  learner.mutable_members(1)->set_islearner(true);
  etcdserverpb::MemberListResponse two_urls = members_of({{1, "b"}});
  two_urls.mutable_members(0)->add_peerurls("a");
  const Case cases[] = {
      {"the first", members_of({{1, "a"}}), true},
      {"the second", members_of({{1, "b"}}), true},
      {"the last", learner, true},
      {"nobody", members_of({}), false},
      {"another URL", members_of({{1, "c"}}), false},
      {"a URL too many", two_urls, false},
      {"another member", members_of({{2, "a"}}), false},
      {"two steps further", members_of({{1, "c"}, {2, "c"}}), false},
      {"of one group the members, of another the URLs", members_of({{1, "a"}, {2, "c"}}), false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    MemberOracleFixture f;
    f.commit(group_of({{1, "b"}}));
    f.commit(group_of({{1, "b"}, {2, "c"}}, true));
    f.oracle.on_stale(c.list);
    CHECK_EQ(f.findings.is_clean(), c.is_good);
    CHECK_EQ(f.verdict().find("which was never committed") != std::string::npos, !c.is_good);
  }
}

TEST_CASE("a list may be one step ahead, and that step is the next one") {
  const auto two = members_of({{1, "a"}, {2, "b"}});
  MemberOracleFixture kept;
  kept.oracle.on_linearizable(two, kept.oracle.now());
  kept.oracle.on_stale(two);
  kept.commit(group_of({{1, "a"}, {2, "b"}}));
  kept.oracle.at_end();
  CHECK_MESSAGE(kept.findings.is_clean(), kept.verdict());

  MemberOracleFixture broken;
  broken.oracle.on_stale(two);
  broken.commit(group_of({{1, "b"}}));
  CHECK_EQ(broken.verdict(), "a member list announced the configuration {1 a, 2 b}, but the next committed configuration is {1 b}");

  MemberOracleFixture contradicted;
  contradicted.oracle.on_stale(two);
  contradicted.oracle.on_stale(members_of({{1, "b"}}));
  CHECK_FALSE(contradicted.findings.is_clean());

  MemberOracleFixture forgotten;
  forgotten.oracle.on_stale(two);
  CHECK(forgotten.findings.is_clean());
  forgotten.oracle.at_end();
  CHECK_FALSE(forgotten.findings.is_clean());
}

TEST_CASE("a list is behind from the announcement of the next configuration until its commit") {
  MemberOracleFixture f;
  const etcdserverpb::MemberListResponse before = members_of({{1, "a"}});
  const etcdserverpb::MemberListResponse after = members_of({{1, "a"}, {2, "b"}});
  CHECK_FALSE(f.oracle.is_behind_announcement(before));
  f.oracle.on_linearizable(after, f.oracle.now());
  CHECK(f.oracle.is_behind_announcement(before));
  CHECK_FALSE(f.oracle.is_behind_announcement(after));
  f.commit(group_of({{1, "a"}, {2, "b"}}));
  CHECK_FALSE(f.oracle.is_behind_announcement(before));
}

TEST_CASE("a linearizable list is not of a time before the question, but may be of any time after it") {
  MemberOracleFixture f;
  f.commit(group_of({{1, "b"}}));
  const std::size_t asked_at = f.oracle.now();
  f.commit(group_of({{1, "b"}, {2, "c"}}));
  f.oracle.on_linearizable(members_of({{1, "b"}}), asked_at);
  f.oracle.on_linearizable(members_of({{1, "b"}, {2, "c"}}), asked_at);
  f.oracle.on_stale(members_of({{1, "a"}}));
  f.oracle.at_end();
  CHECK_MESSAGE(f.findings.is_clean(), f.verdict());
  f.oracle.on_linearizable(members_of({{1, "a"}}), asked_at);
  CHECK_EQ(
      f.verdict(),
      "a linearizable member list reports the configuration {1 a}, which was outdated before the request; the configuration then was {1 b}");
  // It could be what comes next; but it is not.
  MemberOracleFixture back;
  back.commit(group_of({{1, "b"}}));
  back.oracle.on_linearizable(members_of({{1, "a"}}), back.oracle.now());
  CHECK(back.findings.is_clean());
  back.oracle.at_end();
  CHECK_FALSE(back.findings.is_clean());
}

TEST_CASE("of a joint group who leaves is listed until it is over") {
  for (const bool is_early : {false, true}) {
    CAPTURE(is_early);
    MemberOracleFixture f;
    raft::Configuration joint = group_of({{1, "a"}, {2, "b"}});
    joint.members[0].is_outgoing = joint.members[0].is_leaving = true;
    f.commit(joint);
    f.oracle.on_linearizable(members_of({{1, "a"}, {2, "b"}}), f.oracle.now());
    CHECK_MESSAGE(f.findings.is_clean(), f.verdict());
    if (!is_early) f.commit(group_of({{2, "b"}}));
    f.oracle.on_linearizable(members_of({{2, "b"}}), f.oracle.now());
    CHECK_EQ(f.findings.is_clean(), !is_early);
  }
}

TEST_CASE("two lists are of the same group whatever the members have published") {
  etcdserverpb::MemberListResponse one = members_of({{1, "a"}, {2, "b"}});
  etcdserverpb::MemberListResponse other = members_of({{2, "b"}, {1, "a"}});
  other.mutable_members(0)->set_name("another");
  CHECK(is_same_group(one, other));
  other.mutable_members(0)->set_peerurls(0, "c");
  CHECK_FALSE(is_same_group(one, other));
}

TEST_CASE("the response to a change lists a configuration that has the change") {
  using node::ChangeKind;
  const auto judge = [](const node::MemberChange& change, const etcdserverpb::MemberListResponse& list) {
    MemberOracleFixture fixture;
    fixture.commit(group_of({{1, "a"}, {2, "c"}}));
    fixture.oracle.on_changed(change, list, 0);
    return fixture.verdict();
  };
  const etcdserverpb::MemberListResponse both = members_of({{1, "a"}, {2, "c"}});
  const node::MemberChange add{ChangeKind::add, base::MemberId(2), {"c"}, false};
  CHECK_EQ(judge(add, both), "");
  CHECK_EQ(judge({ChangeKind::update, base::MemberId(2), {"c"}, false}, both), "");
  CHECK_EQ(judge({ChangeKind::promote, base::MemberId(2), {}, false}, both), "");
  CHECK_NE(judge({ChangeKind::remove, base::MemberId(2), {}, false}, both), "");
  CHECK_NE(judge({ChangeKind::add, base::MemberId(3), {"c"}, false}, both), "");
  CHECK_NE(judge({ChangeKind::add, base::MemberId(2), {"c"}, true}, both), "");
  CHECK_NE(judge({ChangeKind::update, base::MemberId(2), {"d"}, false}, both), "");
  CHECK_NE(judge(add, members_of({{1, "b"}, {2, "c"}, {3, "d"}})).find("the response to a membership change reports"), std::string::npos);
}

TEST_CASE("a committed change does one thing") {
  const auto judge = [](const raft::Configuration& next) {
    MemberOracleFixture fixture;
    fixture.commit(group_of({{1, "a"}, {2, "b"}}, true));
    fixture.commit(next);
    return fixture.verdict();
  };
  CHECK_EQ(judge(group_of({{1, "a"}, {2, "moved"}}, true)), "");
  CHECK_NE(judge(group_of({{1, "a"}, {2, "moved"}})), "");
  CHECK_NE(judge(group_of({{1, "a"}, {3, "c"}}, true)), "");
}

TEST_CASE("a change is refused only for what the group was since it was asked for") {
  using node::ChangeKind;
  using node::ErrorId;
  const auto judge = [](const node::MemberChange& change, ErrorId why, std::size_t asked_at) {
    MemberOracleFixture fixture;
    fixture.commit(group_of({{1, "a"}, {2, "b"}}));
    fixture.commit(group_of({{1, "a"}, {2, "b"}, {3, "c"}}, true));
    fixture.oracle.on_refused(change, node::to_status(why), asked_at);
    fixture.oracle.at_end();
    return fixture.verdict();
  };
  const node::MemberChange remove{ChangeKind::remove, base::MemberId(3), {}, false};
  CHECK_EQ(judge(remove, ErrorId::member_not_found, 0), "");
  CHECK_NE(judge(remove, ErrorId::member_not_found, 2), "");
  CHECK_EQ(judge({ChangeKind::remove, base::MemberId(4), {}, false}, ErrorId::member_not_found, 2), "");
  CHECK_EQ(judge(remove, ErrorId::unhealthy, 2), "");
  CHECK_EQ(judge({ChangeKind::add, base::MemberId::none, {"c"}, false}, ErrorId::peer_url_exist, 2), "");
  CHECK_NE(judge({ChangeKind::add, base::MemberId::none, {"d"}, false}, ErrorId::peer_url_exist, 2), "");
  CHECK_NE(judge({ChangeKind::promote, base::MemberId(3), {}, false}, ErrorId::member_not_learner, 2), "");
}

TEST_CASE("a change may be refused for the group that is about to be committed, and for no other") {
  for (const bool is_reason : {true, false}) {
    CAPTURE(is_reason);
    MemberOracleFixture fixture;
    const node::MemberChange add{node::ChangeKind::add, base::MemberId::none, {"c"}, false};
    fixture.oracle.on_refused(add, node::to_status(node::ErrorId::peer_url_exist), fixture.oracle.now());
    CHECK_EQ(fixture.verdict(), "");
    fixture.commit(group_of({{1, "a"}, {2, is_reason ? "c" : "b"}}));
    CHECK_EQ(fixture.verdict().empty(), is_reason);
  }
}

TEST_CASE_FIXTURE(MemberOracleFixture, "a change of a learner is known to be the only change since its request") {
  node::MemberChange add;
  add.kind = node::ChangeKind::add;
  add.peer_urls = {"b"};
  add.is_learner = true;
  node::MemberChange promote;
  promote.kind = node::ChangeKind::promote;
  promote.id = base::MemberId(2);
  CHECK_FALSE(oracle.is_only_learner_changed(add, 0));
  commit(group_of({{1, "a"}, {2, "b"}}, true));
  CHECK(oracle.is_only_learner_changed(add, 0));
  CHECK_FALSE(oracle.is_only_learner_changed(promote, 1));
  commit(group_of({{1, "a"}, {2, "b"}}));
  CHECK_FALSE(oracle.is_only_learner_changed(add, 0));
  CHECK(oracle.is_only_learner_changed(promote, 1));
  commit(group_of({{1, "c"}, {2, "b"}}));
  CHECK_FALSE(oracle.is_only_learner_changed(promote, 1));
}

}  // namespace sim
