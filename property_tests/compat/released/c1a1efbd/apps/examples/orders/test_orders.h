// apps/examples/orders/test_orders.h: the order service for unit tests, with a payment service that the test controls.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <lockstep/test_service.h>

#include "apps/examples/orders/orders.h"

namespace shop {

struct TestOrders {
  long http_status = 200;
  std::vector<std::string> payment_keys;  // the idempotency keys of all attempts

  lockstep::TestService<Orders> test{[this] {
    const auto post = [this](const std::string& key, const std::string& /*form*/) {
      payment_keys.push_back(key);
      return http_status;
    };
    return std::make_unique<Orders>(lockstep::Authenticator(), post);
  }};
};

}  // namespace shop
