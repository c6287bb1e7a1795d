#include "sim/etcd/discovery/newcomers.h"

#include <doctest/doctest.h>

#include "sim/run.h"

namespace sim::etcd {

namespace {

std::vector<node::InitialMember> members_named(const std::vector<std::string>& names) {
  std::vector<node::InitialMember> members;
  members.reserve(names.size());
  for (const std::string& name : names) members.push_back({name, {"http://" + name + ":1"}});
  return members;
}

}  // namespace

TEST_CASE("members of one cluster must discover the same list") {
  const JoinJob job{1, 2};
  FoundClusters clusters;
  CHECK_EQ(clusters.on_found(job, "a", members_named({"a", "b"})), "");
  CHECK_EQ(clusters.on_found(job, "b", members_named({"b", "a"})), "");
  CHECK_EQ(clusters.on_turned_away(job, "c"), "");
  CHECK_EQ(clusters.on_found(job, "c", members_named({"a", "b"})), "discovery returned a cluster that lacks the new member");
  CHECK_EQ(clusters.on_found(job, "c", members_named({"a", "b", "c"})), "discovery returned a cluster of the wrong size");
  CHECK_EQ(clusters.on_found(job, "b", members_named({"b", "c"})), "two members of one cluster discovered different member lists");
  CHECK_EQ(clusters.on_turned_away(job, "a"), "discovery rejected a member that belongs to the cluster");
  CHECK_EQ(clusters.on_found({2, 1}, "a", members_named({"a"})), "");
}

TEST_CASE("a job names a token and a size") {
  CHECK_EQ(parse_join("join 3 2")->size, 2);
  for (const std::string text : {"", "join 3", "join 3 0", "leave 3 2", "join 3 2 1"}) CHECK_FALSE(parse_join(text));
}

TEST_CASE("new members discover each other while the discovery cluster has faults") {
  const std::unique_ptr<Scenario> discovery = make_discovery();
  for (const std::uint64_t seed : {1U, 2U}) {
    CAPTURE(seed);
    const base::Result<Outcome> outcome = run(*discovery, discovery->draw_plan(seed));
    REQUIRE(outcome);
    CHECK_EQ(outcome->verdict.kind, VerdictKind::pass);
  }
}

}  // namespace sim::etcd
