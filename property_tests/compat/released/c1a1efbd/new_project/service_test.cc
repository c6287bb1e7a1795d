// tally_unit_test: calls the service in memory, step by step.
#include <doctest/doctest.h>

#include <lockstep/test_service.h>

#include "service.h"

namespace tally {

TEST_CASE("a counter is the sum of its additions") {
  lockstep::TestService<Counters> test;
  CHECK(test.call<Counter>("Add", "name: 'visits' amount: 2")->value() == 2);
  CHECK(test.call<Counter>("Add", "name: 'visits' amount: 0").error().code == lockstep::Code::invalid_argument);
  CHECK(test.call<Counter>("Add", "name: 'visits' amount: 3")->value() == 5);
  CHECK(test.rows<std::string, std::uint64_t>("values").at("visits") == 5);
}

}  // namespace tally
