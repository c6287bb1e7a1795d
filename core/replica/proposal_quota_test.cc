#include "core/replica/proposal_quota.h"

#include <doctest/doctest.h>

namespace replica {

namespace {

void take(ProposalQuota& places, std::uint64_t connection, int count) {
  for (int i = 0; i < count; ++i) places.take(connection);
}

}  // namespace

TEST_CASE("a connection's proposals beyond a quarter of the limit do not count against others") {
  ProposalQuota places(100);
  CHECK_EQ(places.open_to(1), 100);
  take(places, 1, 25);
  CHECK_EQ(places.open_to(1), 100);
  CHECK_EQ(places.open_to(2), 100);
  take(places, 1, 35);
  CHECK_EQ(places.open_to(1), 100);
  CHECK_EQ(places.open_to(2), 135);
  take(places, 3, 30);
  CHECK_EQ(places.open_to(2), 140);
  CHECK_EQ(places.open_to(3), 100);
  CHECK_EQ(places.open_to(0), 140);
  for (int i = 0; i < 60; ++i) places.give_back(1);
  CHECK_EQ(places.open_to(1), 105);
  for (int i = 0; i < 30; ++i) places.give_back(3);
  CHECK_EQ(places.open_to(2), 100);
}

TEST_CASE("a connection may have more proposals in flight than the limit") {
  ProposalQuota places(100);
  take(places, 1, 1000);
  CHECK_EQ(places.open_to(1), 100);
  CHECK_EQ(places.open_to(2), 1075);
}

TEST_CASE("with a very small limit, each connection can still propose") {
  ProposalQuota places(2);
  take(places, 1, 2);
  CHECK_EQ(places.open_to(1), 2);
  CHECK_EQ(places.open_to(2), 3);
  take(places, 0, 5);
  CHECK_EQ(places.open_to(2), 3);
}

}  // namespace replica
