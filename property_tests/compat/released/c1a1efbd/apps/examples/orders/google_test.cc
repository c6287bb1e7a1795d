// Unit tests of the order service, with GoogleTest.
#include <gtest/gtest.h>

#include "apps/examples/orders/test_orders.h"

namespace shop {

struct OrdersTest : testing::Test, TestOrders {};

TEST_F(OrdersTest, AnOrderIsPendingUntilItsChargeSucceeds) {
  lockstep::Stream<Event> events = test.as("ann").stream<Event>("Events");
  EXPECT_EQ(test.call<Order>("Place", "cents: 500")->customer(), "ann");
  EXPECT_EQ(events.next().value().order().status(), PENDING);
  test.fail("charges");
  EXPECT_FALSE(events.next());
  test.respond("charges", PAID);
  EXPECT_EQ(events.next().value().order().status(), PAID);
}

TEST_F(OrdersTest, ACustomerSeesOnlyItsOwnOrders) {
  OrderId id;
  id.set_id(test.as("ann").call<Order>("Place", "cents: 500")->id());
  EXPECT_EQ(test.call<Order>("Get", id)->cents(), 500U);
  EXPECT_EQ(test.as("bob").call<Order>("Get", id).error().code, lockstep::Code::not_found);
}

}  // namespace shop
