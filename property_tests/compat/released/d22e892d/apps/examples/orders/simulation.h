// apps/examples/orders/simulation.h: the order service's workload, its fake payment service and its checks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <lockstep/simulation.h>

#include "apps/examples/orders/orders.h"

namespace shop {

// The state of the fake payment service.
struct Payments {
  std::map<std::string, long> statuses;  // by idempotency key
  std::set<std::string> charged;         // the forms
};

inline lockstep::Result<long> fake_post(lockstep::TestContext& test, const std::string& key, const std::string& form) {
  auto& payments = test.memory<Payments>();
  if (payments.statuses.contains(key)) return payments.statuses[key];
  if (test.chance(10)) return 500L;
  if (form.ends_with("7")) return payments.statuses[key] = 402;
  test.check(payments.charged.insert(form).second, "each order is charged once");
  return payments.statuses[key] = 200;
}

// A token is the customer's name.
inline lockstep::Result<std::string> fake_authenticator(const lockstep::Metadata& metadata) {
  if (metadata.bearer_token().starts_with("customer")) return std::string(metadata.bearer_token());
  return lockstep::Error{lockstep::Code::unauthenticated, "wrong token"};
}

struct OrdersSimulation : lockstep::Simulation<Orders> {
  OrdersSimulation() : Simulation([] { return std::make_unique<Orders>(lockstep::Authenticator(fake_authenticator), Post()); }) {
    // The real delivery function runs too, so its choice of the key is tested.
    fake(&Orders::charges_, [](lockstep::TestContext& test, const Order& order, const lockstep::Delivery& delivery) {
      return charge([&test](const auto& key, const auto& form) { return fake_post(test, key, form); }, order, delivery);
    });
    action("buy", 8, buy);
    action("follow", 2, follow);
    action("forget", 1, [](lockstep::TestClient& client) {
      log_in(client);
      static_cast<void>(client.call<ForgetResponse>("Forget", ForgetRequest()));
    });
    always("a paid order was charged", [](const Orders& orders, lockstep::TestContext& test) {
      for (const auto& [id, order] : orders.orders_) {
        const std::string form = "order=" + std::to_string(id) + "&cents=" + std::to_string(order.cents());
        if (order.status() == PAID && !test.memory<Payments>().charged.contains(form)) return false;
      }
      return true;
    });
    eventually("no order is pending", [](const Orders& orders) {
      for (const auto& [id, order] : orders.orders_) {
        if (order.status() == PENDING) return false;
      }
      return true;
    });
  }

  // Two clients share each customer. Returns its name.
  static std::string log_in(lockstep::TestClient& client) {
    std::string token = client.chance(5) ? "stranger" : "customer" + std::to_string(client.number() / 2);
    client.set_metadata("authorization", "Bearer " + token);
    return token;
  }

  static void buy(lockstep::TestClient& client) {
    log_in(client);
    PlaceRequest request;
    request.set_cents(client.between(0U, 99U));
    const lockstep::Result<Order> placed = client.call<Order>("Place", request);
    if (!placed) return;
    OrderId id;
    id.set_id(placed->id());
    if (client.chance(30)) {
      lockstep::Stream<Order> updates = client.stream<Order>("Watch", id);
      for (std::optional<Order> order = updates.next(); order && order->status() == PENDING;) order = updates.next();
    }
    id.set_id(placed->id() - client.pick({0U, 0U, 1U, 2U}));
    const lockstep::Result<Order> order = client.call_stale<Order>("Get", id);
    if (order) client.check(order->customer() == placed->customer(), "a customer sees only its own orders");
  }

  static void follow(lockstep::TestClient& client) {
    const std::string customer = log_in(client);
    EventsRequest request;
    request.set_position(client.memory<std::uint64_t>());
    lockstep::Stream<Event> events = client.stream<Event>("Events", request);
    for (int count = client.between(1, 5); count > 0; --count) {
      const std::optional<Event> event = events.next();
      if (!event) return;
      client.check(event->order().customer() == customer, "a customer sees only its own events");
      client.memory<std::uint64_t>() = event->position();
    }
  }
};

}  // namespace shop
