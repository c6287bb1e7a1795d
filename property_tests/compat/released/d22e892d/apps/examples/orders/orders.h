// apps/examples/orders/orders.h: orders that an outside payment service charges.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <lockstep/service.h>

#include "orders.pb.h"

namespace shop {

// Sends a form to the payment service, and returns the HTTP status.
using Post = std::function<lockstep::Result<long>(const std::string& idempotency_key, const std::string& form)>;

// The outbox's delivery function. It runs on the leader, on a thread of its own, until it returns no error.
inline lockstep::Result<Status> charge(const Post& post, const Order& order, const lockstep::Delivery& delivery) {
  const std::string form = "order=" + std::to_string(order.id()) + "&cents=" + std::to_string(order.cents());
  const lockstep::Result<long> status = post(delivery.key, form);
  if (!status) return status.error();
  if (*status == 200) return PAID;
  if (*status == 402) return DECLINED;
  return lockstep::Error{lockstep::Code::unavailable, "HTTP status " + std::to_string(*status)};
}

class Orders : public lockstep::Service {
 public:
  Orders(lockstep::Result<lockstep::Authenticator> authenticator, const Post& post)
      : Service("shop.Orders", 2), charges_(this, "charges", std::bind_front(charge, post), &Orders::on_charged) {
    authenticate_with(std::move(authenticator));
    on_version(1, &Orders::set_defaults);
    method("Place", &Orders::place);
    method("Get", &Orders::get).allow_stale();
    method("Watch", &Orders::get);
    method("Events", &Orders::events);
    method("Forget", &Orders::forget).since(2);
  }

 private:
  friend struct OrdersSimulation;  // its checks read the tables
  using Id = std::uint64_t;

  void set_defaults(lockstep::Write& /*at*/) { cents_max_.set(1'000'000); }

  lockstep::Result<Order> place(lockstep::Write& at, const PlaceRequest& request) {
    if (request.cents() == 0 || request.cents() > cents_max_.get()) {
      return lockstep::Error{lockstep::Code::invalid_argument, "cents must be from 1 to " + std::to_string(cents_max_.get())};
    }
    Order order;
    order.set_id(at.index);
    order.set_customer(std::string(at.caller));
    order.set_cents(request.cents());
    store(at, order);
    charges_.add(order);
    return order;
  }

  // The outbox's result handler. It runs exactly once for each request.
  void on_charged(lockstep::Write& at, Order order, Status status) {
    order.set_status(status);
    store(at, order);
    at.log(lockstep::LogLevel::info, "charged an order", {{"order", order.id()}, {"status", Status_Name(status)}});
    cents_.observe(order.cents(), Status_Name(status));
  }

  void store(const lockstep::Write& at, const Order& order) {
    orders_.put(order.id(), order);
    events_.put({order.customer(), at.index}, order);
  }

  // As the handler of a stream, this is a live query.
  lockstep::Result<Order> get(const lockstep::Read& at, const OrderId& request) const {
    const std::optional<Order> order = orders_.get(request.id());
    if (!order || order->customer() != at.caller) return lockstep::Error{lockstep::Code::not_found, "you have no such order"};
    return *order;
  }

  // A cursor: each call returns one message, and moves the request's position.
  lockstep::Next<Event> events(const lockstep::Read& at, EventsRequest& request) const {
    const std::string customer(at.caller);
    if (request.position() == UINT64_MAX) return lockstep::End();
    const auto next = events_.range({customer, request.position() + 1}, {customer, UINT64_MAX}).first();
    if (!next) return at.wait();
    request.set_position(next->first.second);
    Event event;
    *event.mutable_order() = next->second;
    return event;
  }

  ForgetResponse forget(lockstep::Write& at, const ForgetRequest& /*request*/) {
    purges_.start(std::string(at.caller));
    return {};
  }

  // One step of a task.
  lockstep::Step purge_some(lockstep::Write& /*at*/, const std::string& customer) {
    for (int rows = 0; rows < 100; ++rows) {
      if (const auto order = finished_.find(customer).first()) orders_.erase(order->first);
      else if (const auto event = events_.with_prefix(customer).first()) events_.erase(event->first);
      else return lockstep::Step::done;
    }
    return lockstep::Step::again;
  }

  static std::optional<std::string> customer_if_finished(const Order& order) {
    return order.status() == PENDING ? std::nullopt : std::optional<std::string>(order.customer());
  }

  lockstep::Value<std::uint64_t> cents_max_{this, "cents_max"};
  lockstep::Table<Id, Order> orders_{this, "orders"};
  lockstep::Index<Id, Order, std::string> finished_{this, "finished", orders_, customer_if_finished, lockstep::since(2)};
  lockstep::Table<std::pair<std::string, std::uint64_t>, Order> events_{this, "events"};
  lockstep::Outbox<Order, Status> charges_;
  lockstep::Tasks<std::string> purges_{this, "purges", &Orders::purge_some};
  lockstep::Histogram<1> cents_{this, "shop_order_cents", "Amounts of finished orders.", {1e2, 1e4, 1e6}, "status"};
};

}  // namespace shop
