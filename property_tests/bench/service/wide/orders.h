// property_tests/bench/service/wide/orders.h: the generated rows, which the service and its baseline share.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>

#include "core/base/hash.h"
#include "shop.pb.h"

namespace shop {

using Id = std::uint64_t;

// The result fits into SQLite's signed keys.
inline Id scrambled(Id number) { return base::mix64(number, 1) >> 1U; }

inline Id key_in(Query::Table table, Id number) { return table == Query::RANDOM ? scrambled(number) : number; }

inline void generate(Order& order, Id key, std::uint32_t padding) {
  const Id random = scrambled(key);
  order.Clear();
  order.set_id(key);
  order.set_customer("customer-" + std::to_string(random % 100'000));
  order.set_email("u" + std::to_string(random % 10'000'000'000) + "@example.com");
  order.set_status(Order::PAID);
  order.set_cents(static_cast<std::int64_t>(random % 1'000'000));
  order.set_region(static_cast<std::uint32_t>(random / 7 % 10));
  order.add_tags("web");
  order.add_tags("express");
  Address& address = *order.mutable_address();
  address.set_street("12 Harbour Street");
  address.mutable_street()->append(padding, '.');
  address.set_city("Rotterdam");
  address.set_zip(3011);
}

// What the migration does to each row.
inline void convert(Order& order) { order.set_cents(order.cents() * 10); }

inline double cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

}  // namespace shop
