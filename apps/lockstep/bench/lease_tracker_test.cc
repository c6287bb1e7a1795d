#include "apps/lockstep/bench/lease_tracker.h"

#include <doctest/doctest.h>

#include <ostream>

using namespace lockstep;

namespace {

// Three leases, each renewed for ten seconds: the first at once, the next a second later each.
struct LeaseLedgerFixture {
  LeaseLedgerFixture() : ledger(3) {
    for (std::size_t lease = 0; lease < 3; ++lease) ledger.on_renewed(lease, at(1000 * static_cast<int>(lease)), 10);
  }
  LeaseLedger::Clock::time_point at(int milliseconds) const { return start + std::chrono::milliseconds(milliseconds); }
  std::string error() {
    ledger.check();
    return ledger.errors().empty() ? "" : ledger.errors().begin()->first;
  }

  const LeaseLedger::Clock::time_point start{};
  LeaseLedger ledger;
};

}  // namespace

TEST_CASE("leases that run out when their TTL is over make no error") {
  LeaseLedgerFixture fixture;
  CHECK(fixture.ledger.last_stands_until() == fixture.at(12000));
  fixture.ledger.on_gone(0, fixture.at(10000));
  fixture.ledger.on_gone(2, fixture.at(12500));
  CHECK_FALSE(fixture.ledger.are_all_gone());
  fixture.ledger.on_gone(1, fixture.at(13000));
  CHECK(fixture.ledger.are_all_gone());
  CHECK_EQ(fixture.error(), "");
  CHECK(fixture.ledger.first_gone() == fixture.at(10000));
  CHECK(fixture.ledger.last_gone() == fixture.at(13000));
  CHECK_EQ(fixture.ledger.overdue().count(), 3);
  CHECK_EQ(fixture.ledger.overdue().max(), std::chrono::milliseconds(2000));
}

TEST_CASE("the last renewal counts, in whichever order the answers came") {
  LeaseLedgerFixture fixture;
  fixture.ledger.on_renewed(0, fixture.at(5000), 10);
  fixture.ledger.on_renewed(0, fixture.at(4000), 10);
  fixture.ledger.on_gone(0, fixture.at(14999));
  CHECK_EQ(fixture.ledger.errors().count("a lease expired before the end of its TTL"), 1);
}

TEST_CASE("a lease that goes early, never, twice or before it is renewed is an error") {
  LeaseLedgerFixture fixture;
  SUBCASE("early") {
    for (const std::size_t lease : {0U, 1U, 2U}) fixture.ledger.on_gone(lease, fixture.at(11999));
    CHECK_EQ(fixture.error(), "a lease expired before the end of its TTL");
    CHECK_EQ(fixture.ledger.errors().begin()->second, 1);
  }
  SUBCASE("never") {
    fixture.ledger.on_gone(0, fixture.at(20000));
    CHECK_EQ(fixture.error(), "a lease did not expire");
    CHECK_EQ(fixture.ledger.errors().begin()->second, 2);
  }
  SUBCASE("twice, or of nobody") {
    for (const std::size_t lease : {0U, 1U, 2U, 2U, 3U}) fixture.ledger.on_gone(lease, fixture.at(20000));
    CHECK_EQ(fixture.error(), "an unknown lease expired, or a lease expired twice");
    CHECK_EQ(fixture.ledger.errors().begin()->second, 2);
  }
  SUBCASE("before it is renewed") {
    fixture.ledger.on_renewed(1, fixture.at(9000), 0);
    for (const std::size_t lease : {0U, 1U, 2U}) fixture.ledger.on_gone(lease, fixture.at(20000));
    CHECK_EQ(fixture.error(), "a lease expired before it was renewed");
  }
}
