#include "sim/etcd/auth/auth_plan.h"

#include <doctest/doctest.h>

#include "sim/etcd/scenario/cluster.h"

namespace sim::etcd {

TEST_CASE("an `as USER` line survives parsing and printing") {
  const std::string anonymous = "nobody";
  const std::string anonymous_txn = "as " + anonymous + " txn [ p1 mod = seen ] [ get p2 ] [ ]";
  for (const std::string text : {"as u1 put p3 40 prev", "as cert:u2 get p0 *", anonymous_txn.c_str(), "as u1 lease-look 901 keys",
                                 "as root permit r1 both p1 *", "as root user-add u1 none", "as u1 watch p1 p4", "as root enable"}) {
    CAPTURE(text);
    const auto line = parse_auth_line(text);
    REQUIRE(line.has_value());
    REQUIRE(line->has_value());
    CHECK_EQ(to_text(**line), text);
  }
}

TEST_CASE("a malformed `as` line is rejected, and other lines are ignored") {
  CHECK_FALSE(parse_auth_line("put k1 20").value().has_value());
  for (const std::string text :
       {"as", "as u1", "as u1 fly", "as u1 permit r1 none p1", "as u1 lease-grant 901", "as u1 lease-keep x", "as root enable now"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_auth_line(text).has_value());
  }
}

TEST_CASE("some plans have users, and all of their lines parse") {
  int plans = 0;
  const std::unique_ptr<Scenario> cluster = make_cluster();
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const Plan plan = cluster->draw_plan(seed);
    bool has_users = false;
    for (const Operation& operation : plan.operations) {
      if (!operation.what.starts_with("as ")) continue;
      has_users = true;
      CAPTURE(operation.what);
      const auto line = parse_auth_line(operation.what);
      REQUIRE(line.has_value());
      CHECK_EQ(to_text(**line), operation.what);
    }
    plans += has_users ? 1 : 0;
  }
  CHECK_GT(plans, 4);
  CHECK_LT(plans, 20);
}

}  // namespace sim::etcd
