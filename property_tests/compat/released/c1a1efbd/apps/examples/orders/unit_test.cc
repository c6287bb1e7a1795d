// Unit tests of the order service, with doctest.
#include <doctest/doctest.h>

#include "apps/examples/orders/test_orders.h"

namespace shop {

TEST_CASE_FIXTURE(TestOrders, "an order is pending until its charge succeeds") {
  lockstep::Stream<Event> events = test.as("ann").stream<Event>("Events");
  CHECK(test.call<Order>("Place", "cents: 500")->customer() == "ann");
  CHECK(events.next().value().order().status() == PENDING);
  test.fail("charges");
  CHECK(!events.next());
  test.respond("charges", PAID);
  CHECK(events.next().value().order().status() == PAID);
}

TEST_CASE_FIXTURE(TestOrders, "a customer sees only its own orders") {
  OrderId id;
  id.set_id(test.as("ann").call<Order>("Place", "cents: 500")->id());
  CHECK(test.call<Order>("Get", id)->cents() == 500U);
  CHECK(test.as("bob").call<Order>("Get", id).error().code == lockstep::Code::not_found);
}

TEST_CASE_FIXTURE(TestOrders, "each attempt of a charge has the same key") {
  CHECK(test.as("ann").call<Order>("Place", "cents: 500"));
  const std::string key = test.requests<Order>("charges").at(0).delivery.key;
  test.lose_response("charges");
  http_status = 500;
  CHECK(test.deliver("charges").value().message == "HTTP status 500");
  http_status = 402;
  CHECK(!test.deliver("charges"));
  CHECK(payment_keys == std::vector(3, key));
}

TEST_CASE_FIXTURE(TestOrders, "forgetting keeps the pending orders") {
  CHECK(test.as("ann").call<Order>("Place", "cents: 1"));
  const std::uint64_t pending = test.call<Order>("Place", "cents: 2")->id();
  test.respond("charges", PAID);
  CHECK(test.call<ForgetResponse>("Forget"));
  test.run_tasks();
  CHECK(test.keys<std::uint64_t>("orders") == std::vector{pending});
}

}  // namespace shop
