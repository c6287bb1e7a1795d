#include "sim/etcd/standby/standby_oracle.h"

#include <doctest/doctest.h>

namespace sim::etcd {

TEST_CASE("a promoted standby must equal its fenced source") {
  ClusterView source{.revision = 5, .keys = "a@2#4 ", .lease_ttls = {{1, 10}}, .auth_revision = 2, .users = "role ", .alarms = {7}};
  ClusterView standby = source;
  standby.standby.set_phase(::etcd::standby::PROMOTED);
  standby.standby.set_revision(5);
  standby.standby.set_fence(7);
  ClusterView later = source;
  bool is_right = false;
  SUBCASE("equal") { is_right = true; }
  SUBCASE("other keys") { standby.keys = "a@2#3 "; }
  SUBCASE("another TTL") { standby.lease_ttls[1] = 60; }
  SUBCASE("another TTL before the promotion") {
    standby.standby.set_phase(::etcd::standby::FENCED);
    standby.lease_ttls[1] = 60;
  }
  SUBCASE("earlier users") {
    standby.auth_revision = 1;
    standby.users.clear();
  }
  SUBCASE("the fence is lifted afterwards") { later.alarms.clear(); }
  SUBCASE("the source writes afterwards") { later.revision = 6; }
  SUBCASE("forced without a higher revision") { standby.standby.set_bump(1); }
  Findings findings;
  StandbyOracle oracle(findings);
  oracle.on_source(source);
  oracle.on_standby(standby);
  oracle.on_source(later);
  CHECK_EQ(findings.is_clean(), is_right);
}

TEST_CASE("etcd 3.5 holds a fence only if a NOSPACE alarm was raised before it") {
  const ClusterView full{.space_alarms = {7}};
  const ClusterView corrupt{.alarms = {7}};
  const ClusterView both{.alarms = {7}, .space_alarms = {7}};
  std::vector<ClusterView> history;
  bool is_right = false;
  SUBCASE("NOSPACE first") {
    history = {full, both};
    is_right = true;
  }
  SUBCASE("NOSPACE second") { history = {corrupt, both}; }
  SUBCASE("no NOSPACE") { history = {corrupt}; }
  Findings findings;
  StandbyOracle oracle(findings, true);
  for (const ClusterView& view : history) oracle.on_source(view);
  ClusterView standby;
  standby.standby.set_phase(::etcd::standby::PROMOTED);
  standby.standby.set_revision(1);
  standby.standby.set_fence(7);
  oracle.on_standby(standby);
  CHECK_EQ(findings.is_clean(), is_right);
}

}  // namespace sim::etcd
