#include "sim/etcd/scenario/features.h"

#include <doctest/doctest.h>

#include <set>
#include <string>

#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/etcd/scenario/single.h"

namespace sim::etcd {

TEST_CASE("a focused plan is valid and has at most two features, and the main pairs all occur" * doctest::test_suite("slow")) {
  std::set<std::set<std::string>> combinations;
  for (const auto& scenario : {make_single(), make_cluster(), make_membership(), make_sparse()}) {
    for (std::uint64_t seed = 1; seed <= 120; ++seed) {
      const Plan plan = scenario->draw_focused_plan(seed);
      Findings findings;
      REQUIRE((plan.is_focused && contradiction(plan).empty() && scenario->make_tenant(plan, findings).has_value()));
      std::set<std::string> features;
      for (const Operation& operation : plan.operations) {
        const std::string word = operation.what.substr(0, operation.what.find(' '));
        if (word == "watch" || word == "lease" || word == "as") features.insert(word);
      }
      CHECK_LE(features.size(), 2);
      combinations.insert(features);
    }
  }
  CHECK_EQ(combinations.size(), 7);
}

}  // namespace sim::etcd
