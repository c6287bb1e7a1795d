#include "sim/etcd/lease/lease_plan.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "core/base/text.h"
#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/etcd/scenario/single.h"
#include "sim/tenant.h"

namespace sim::etcd {

namespace {

LeaseLine lease_line(std::string_view text) {
  const base::Result<std::optional<LeaseLine>> line = parse_lease_line(text);
  REQUIRE(line);
  REQUIRE(line->has_value());
  return **line;
}

}  // namespace

TEST_CASE("what a client does with leases can be written and read") {
  for (const char* text : {"lease grant 5", "lease grant 0 id=-7", "lease keep 9.0", "lease keep 9.0 200", "lease keep 9.0 200 late=300", "lease keep 9.0 late=300", "lease drop 9.0", "lease put k5 90 9.0", "lease look 10.3",
                           "lease look 10.3 keys", "lease list", "lease revoke 9.12", "lease lock a1 5 2000", "lease lock a1 5 2000 service", "lease lock e1 5 2000 election", "lease lock c1 5 20 service wait=300", "lease stall 4000",
                           "lease move"}) {
    CAPTURE(text);
    CHECK_EQ(to_text(lease_line(text)), text);
  }
  const LeaseLine lock = lease_line("lease lock a1 5 2000 service");
  CHECK_EQ(lock.key, "a1");
  CHECK_EQ(lock.ttl, 5);
  CHECK_EQ(lock.lasting, std::chrono::seconds(2));
  CHECK(lock.way == LockWay::service);
  CHECK(lease_line("lease lock e1 5 2000 election").way == LockWay::election);
  CHECK(lease_line("lease lock a1 5 2000").way == LockWay::recipe);
  CHECK((lease_line("lease put k5 90 9.3").lease == OperationName{9, 3}));
}

TEST_CASE("what only looks like it uses leases is refused, and what does not is somebody else's") {
  for (const char* text : {"lease", "lease buy 5", "lease grant", "lease grant x", "lease grant 5 id=0", "lease grant 5 7", "lease grant 1000000001", "lease keep", "lease keep 9",
                           "lease keep 9.", "lease keep 9.0 9.1", "lease keep 9.0 0", "lease keep 9.0 200 300", "lease keep 9.0 late=0", "lease drop x.0", "lease put k5 9.0", "lease put k5 many 9.0", "lease look 9.0 all", "lease list 3",
                           "lease revoke -1.0", "lease lock a1 5", "lease lock a1 5 2000 server", "lease lock a1 5 20 wait=3", "lease lock a1 5 20 service wait=0", "lease stall", "lease stall -1", "lease move 2"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_lease_line(text));
  }
  for (const char* text : {"get k1", "watch move", "leased k1", ""}) {
    CAPTURE(text);
    REQUIRE(parse_lease_line(text));
    CHECK_FALSE(parse_lease_line(text)->has_value());
  }
}

TEST_CASE("most seeds have clients that use leases, behind all others, in all ways, and to the end" * doctest::test_suite("slow")) {
  for (const auto& make : {make_cluster, make_membership, make_single}) {
    const std::unique_ptr<Scenario> scenario = make();
    CAPTURE(scenario->name());
    constexpr int kSeeds = 200;
    int used = 0;
    std::set<std::string> words;
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
      CAPTURE(seed);
      const Plan plan = scenario->draw_plan(seed);
      REQUIRE_EQ(contradiction(plan), "");
      bool has_lessee = false;
      for (const Operation& operation : plan.operations) {
        // These come behind everybody.
        if (operation.what.starts_with("unfinished ") || operation.what.starts_with("as ") || operation.what.starts_with("misuse ")) continue;
        if (operation.what.starts_with("collect ") || operation.what.starts_with("traced ")) continue;
        if (operation.what.starts_with("save ") || operation.what.starts_with("room ") || operation.what.starts_with("put q")) continue;
        if (operation.what.starts_with("metrics ") || operation.what.starts_with("page ") || operation.what.starts_with("together ") || operation.what.starts_with("version ") || operation.what == "round") continue;
        const base::Result<std::optional<LeaseLine>> line = parse_lease_line(operation.what);
        REQUIRE(line);
        REQUIRE_MESSAGE((line->has_value() || !has_lessee), "clients that use leases come last");
        has_lessee = line->has_value();
        if (!has_lessee) continue;
        for (const std::string_view word : base::split_nonempty(operation.what, ' ')) words.emplace(word.substr(0, word.find('=')));
      }
      if (!has_lessee) continue;
      ++used;
      CHECK(std::any_of(plan.operations.begin(), plan.operations.end(), [&](const Operation& one) {
        return one.what.starts_with("lease ") && one.at > plan.faults_until;
      }));
    }
    CHECK_GT(used, kSeeds / 2);
    CHECK_LT(used, kSeeds);
    for (const char* word : {"grant", "keep", "drop", "put", "look", "list", "revoke", "lock", "stall", "move", "id", "late", "keys", "service", "wait"}) {
      CAPTURE(word);
      CHECK_EQ(words.count(word), 1);
    }
  }
}

}  // namespace sim::etcd
