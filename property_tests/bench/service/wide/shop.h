// property_tests/bench/service/wide/shop.h: the service of shop.proto.
//
// The variable SHOP_RELEASE makes it version 2, which changes the table SHOP_TABLE: `index` adds an index, and `copy` migrates the table.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <lockstep/service.h>

#include "property_tests/bench/service/wide/orders.h"

namespace shop {

class Shop : public lockstep::Service {
 public:
  Shop() : Service("shop.Shop", variable("SHOP_RELEASE").empty() ? 1 : 2) {
    reads_may_throw();
    Table& changed = variable("SHOP_TABLE") == "RANDOM" ? random_ : consecutive_;
    if (variable("SHOP_RELEASE") == "index") added_.emplace(this, "added", changed, &Order::customer, lockstep::since(2));
    if (variable("SHOP_RELEASE") == "copy") migrate_by_copy("to_added", lockstep::since(2), changed, copy_.emplace(this, "added"), migrate);
    method("Put", &Shop::put);
    method("Get", &Shop::get);
    method("PutMany", &Shop::put_many);
    method("List", &Shop::list);
    method("Scan", &Shop::scan);
    method("LongScan", &Shop::scan).long_read();
    method("Fill", &Shop::fill);
    method("Send", &Shop::send);
    method("Unsent", &Shop::unsent);
    method("Feed", &Shop::feed);
  }

 private:
  using Table = lockstep::Table<Id, Order>;

  static std::string_view variable(const char* name) {
    const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets a variable
    return value != nullptr ? value : "";
  }

  static Count count_of(std::uint64_t count) {
    Count response;
    response.set_count(count);
    return response;
  }

  static std::pair<Id, Order> migrate(Id key, Order order) {
    convert(order);
    return {key, std::move(order)};
  }

  auto& table_of(this auto& self, const Query& query) {
    if (query.table() == Query::CONSECUTIVE) return self.consecutive_;
    return query.table() == Query::RANDOM ? self.random_ : self.indexed_;
  }

  Count put(lockstep::Write&, const Order& order) {
    consecutive_.put(order.id(), order);
    return count_of(1);
  }

  Count put_many(lockstep::Write&, const Orders& batch) {
    for (const Order& order : batch.orders()) consecutive_.put(order.id(), order);
    return count_of(1);
  }

  Order get(const Query& query) const { return table_of(query).get(key_in(query.table(), query.first())).value_or(Order()); }

  Orders list(const Query& query) const {
    Orders response;
    for (auto [key, order] : consecutive_.range(query.first(), query.first() + query.count())) *response.add_orders() = std::move(order);
    return response;
  }

  Count scan(const Query& query) const {
    const auto count_paid = [&query](const auto& rows) {
      std::uint64_t count = 0;
      for (const auto& [key, order] : rows) {
        if (order.status() == Order::PAID && ++count == query.count()) break;
      }
      return count_of(count);
    };
    if (query.way() == Query::BY_CENTS) return count_paid(by_cents_.from(static_cast<std::int64_t>(query.first())));
    if (query.way() == Query::DOWN) return count_paid(table_of(query).range(0, query.first()).reversed());
    return count_paid(table_of(query).from(query.first()));
  }

  Count fill(lockstep::Write&, const Query& query) {
    Order order;
    for (Id number = query.first(); number < query.first() + query.count(); ++number) {
      generate(order, key_in(query.table(), number), query.padding());
      table_of(query).put(order.id(), order);
    }
    return count_of(query.count());
  }

  Count send(lockstep::Write&, const Query& query) {
    Order order;
    for (Id number = query.first(); number < query.first() + query.count(); ++number) {
      generate(order, number, query.padding());
      outbox_.add(order);
    }
    return count_of(query.count());
  }

  Count unsent(const Query&) const { return count_of(outbox_.size()); }

  lockstep::Next<Event> feed(const lockstep::Read& at, Query& query) const {
    auto next = consecutive_.from(query.position()).first();
    if (!next) return at.wait();
    query.set_position(next->first + 1);
    Event event;
    *event.mutable_order() = std::move(next->second);
    return event;
  }

  static lockstep::Result<std::string> deliver(const Order&, const lockstep::Delivery&) { return std::string("ok"); }
  void on_sent(lockstep::Write&, const Order&, const std::string&) { sent_.set(sent_.get() + 1); }

  Table consecutive_{this, "consecutive"};
  Table random_{this, "random"};
  Table indexed_{this, "indexed"};
  lockstep::Index<Id, Order, std::int64_t> by_cents_{this, "by_cents", indexed_, &Order::cents};
  lockstep::Value<std::uint64_t> sent_{this, "sent"};
  lockstep::Outbox<Order, std::string> outbox_{this, "outbox", deliver, &Shop::on_sent};
  std::optional<lockstep::Index<Id, Order, std::string>> added_;
  std::optional<Table> copy_;
};

}  // namespace shop
