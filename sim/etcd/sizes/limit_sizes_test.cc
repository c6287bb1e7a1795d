#include "sim/etcd/sizes/limit_sizes.h"

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <string>

#include "sim/etcd/sizes/sizes.h"
#include "sim/node/sizes/limit_sizes.h"

namespace sim::etcd {

namespace {

std::map<std::string, std::uint64_t> limits_of(std::uint64_t seed) {
  io::sim::Decisions decisions(seed);
  Plan plan;
  draw_limit_sizes(decisions, plan);
  draw_etcd_limits(decisions, plan);
  return plan.sizes;
}

}  // namespace

TEST_CASE("about half of the seeds shrink limits, each a different subset, and a member accepts them") {
  constexpr int kLimitedSeeds = 400;
  int bounded = 0;
  std::set<std::string> limits_seen;
  for (std::uint64_t seed = 1; seed <= kLimitedSeeds; ++seed) {
    Plan plan;
    plan.sizes = limits_of(seed);
    bounded += plan.sizes.empty() ? 0 : 1;
    for (const auto& size : plan.sizes) limits_seen.insert(size.first);
    ::etcd::ServerConfig config;
    const base::Status used = use_sizes(plan, config);
    CHECK_MESSAGE(used.has_value(), seed);
  }
  CHECK_GT(bounded, kLimitedSeeds * 4 / 10);
  CHECK_LT(bounded, kLimitedSeeds * 6 / 10);
  // Every limit must be drawn, except write_response_bytes, which belongs to a feature level and is not in the model.
  constexpr std::size_t kLimitsOfNode = 35;
  CHECK_EQ((limits_seen.size() - kLimitsOfNode) * sizeof(std::uint64_t),
           sizeof(::etcd::Limits) - sizeof(::etcd::Limits::write_response_bytes));
}

TEST_CASE("a limit reaches the member, and a limit of zero is rejected") {
  Plan plan;
  plan.sizes = {{"large_txn_fields", 3}};
  ::etcd::ServerConfig config;
  REQUIRE(use_sizes(plan, config));
  CHECK_EQ(config.tuning.limits.large_txn_fields, 3);
  CHECK_EQ(config.tuning.limits.large_txns_waiting, ::etcd::Limits().large_txns_waiting);
  plan.sizes = {{"large_txn_fields", 0}};
  const base::Status refused = use_sizes(plan, config);
  REQUIRE_FALSE(refused);
  CHECK_EQ(refused.error().detail, "`large_txn_fields` must not be zero");
}

}  // namespace sim::etcd
