#include "sim/etcd/sizes/limit_sizes.h"

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <string>

#include "sim/etcd/sizes/sizes.h"

namespace sim::etcd {

namespace {

std::map<std::string, std::uint64_t> bounds_of(std::uint64_t seed) {
  io::sim::Decisions decisions(seed);
  Plan plan;
  draw_limit_sizes(decisions, plan);
  return plan.sizes;
}

}  // namespace

TEST_CASE("about half of the seeds have bounds, each of them some others, and a member takes them") {
  constexpr int kBoundedSeeds = 400;
  int bounded = 0;
  std::set<std::string> bounds_seen;
  for (std::uint64_t seed = 1; seed <= kBoundedSeeds; ++seed) {
    Plan plan;
    plan.sizes = bounds_of(seed);
    bounded += plan.sizes.empty() ? 0 : 1;
    for (const auto& size : plan.sizes) bounds_seen.insert(size.first);
    ::etcd::ServerConfig config;
    const base::Status used = use_sizes(plan, config);
    CHECK_MESSAGE(used.has_value(), seed);
  }
  CHECK_GT(bounded, kBoundedSeeds * 4 / 10);
  CHECK_LT(bounded, kBoundedSeeds * 6 / 10);
  // Every new bound is drawn. write_response_bytes is not: it is part of a feature level, and the model does not have it.
  CHECK_EQ(bounds_seen.size() * sizeof(std::uint64_t), sizeof(::etcd::Limits) - sizeof(::etcd::Limits::write_response_bytes));
}

TEST_CASE("a bound reaches the member, and one of zero is refused") {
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
