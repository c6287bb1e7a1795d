#include "sim/etcd/quota/quota_plan.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "sim/etcd/scenario/cluster.h"

namespace sim::etcd {

TEST_CASE("a `room` line survives parsing and printing, a malformed one is rejected, and other lines are ignored") {
  for (const std::string text : {"room compact", "room defragment", "room disarm", "room make", "room raise"}) {
    CAPTURE(text);
    const auto verb = parse_quota_line(text);
    REQUIRE(verb.has_value());
    REQUIRE(verb->has_value());
    CHECK_EQ(to_text(**verb), text);
  }
  CHECK_FALSE(parse_quota_line("put room 20").value().has_value());
  for (const std::string text : {"room", "room service", "room make now"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_quota_line(text).has_value());
  }
}

TEST_CASE("some plans have a quota, and a client that reaches it") {
  int quotas = 0;
  int compacting = 0;
  const std::unique_ptr<Scenario> cluster = make_cluster();
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const Plan plan = cluster->draw_plan(seed);
    int operators = 0;
    for (const Operation& operation : plan.operations) operators += operation.what.starts_with("room ") ? 1 : 0;
    CHECK_EQ(operators > 0, plan.sizes.count("quota_backend_bytes") > 0);
    quotas += operators > 0 ? 1 : 0;
    compacting += plan.sizes.count("auto_compaction_period_ns") > 0 || plan.sizes.count("auto_compaction_revisions") > 0 ? 1 : 0;
  }
  CHECK_GT(quotas, 2);
  CHECK_LT(quotas, 20);
  CHECK_GT(compacting, 2);
  CHECK_LT(compacting, 25);
}

}  // namespace sim::etcd
