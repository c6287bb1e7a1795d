// property_tests/process/service/accounts_simulation.h: a service in its third version, for the scenario `life`.
//
// It has timers, tasks, an outbox, streams, indexes and an authenticator. Its hooks depend on each other, and its handlers abort if the
// tables break a rule that the handlers themselves keep. So it notices a hook that is dropped, and data that the framework invents.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/assert.h"
#include "features.pb.h"
#include "lockstep/service.h"
#include "lockstep/simulation.h"

namespace service::testing {

class Accounts : public lockstep::Service {
 public:
  using Row = features::Row;

  explicit Accounts(std::uint32_t version = 3) : Service("features.Rows", version) {
    method("Put", &Accounts::put);
    method("Purge", &Accounts::purge);
    method("Get", &Accounts::get).allow_stale();
    method("List", &Accounts::count);
    method("Feed", &Accounts::feed);
    authenticate_with([](const lockstep::Metadata& /*metadata*/) { return lockstep::Result<std::string>("ann"); });
    reads_may_throw();
    on_version(1, &Accounts::seed);
    if (version < 3) return;

    by_name_.emplace(this, "by_name", rows_, &Row::name, lockstep::since(2));
    by_owner_.emplace(this, "by_owner", rows_, &Row::owner, lockstep::since(3));
    on_version(3, &Accounts::add_support);
    method("Erase", &Accounts::erase).since(3);
  }

  static lockstep::Result<std::string> charge(const Row& /*row*/, const lockstep::Delivery& /*delivery*/) { return std::string(); }
  lockstep::Outbox<Row, std::string> charges{this, "charges", charge, &Accounts::on_charged};

 private:
  void store(const std::string& key, const std::string& value) {
    Row row;
    row.set_key(key);
    row.set_name("name of " + key);
    row.set_owner(key.substr(0, 1));
    row.set_value(value);
    rows_.put(key, row);
  }
  std::optional<Row> find(const lockstep::Read& at, const std::string& key) const {
    std::optional<Row> row = rows_.get(key);
    if (!row) return row;
    ASSERT(row->key() == key);
    const bool is_indexed = at.version < 3 || by_owner_->contains(row->owner());
    ASSERT(is_indexed);
    return row;
  }

  void seed(lockstep::Write& at) {
    renewals_.set("a0", at.now);  // it is due while a new cluster fills its indexes
    for (int i = 0; i < 10; ++i) store("a" + std::to_string(i), {});
  }
  // It needs the unique index of version 2.
  void add_support(lockstep::Write& /*at*/) { store("support", {}); }

  Row put(lockstep::Write& at, const Row& request) {
    store(request.key(), request.value());
    renewals_.set(request.key(), at.now + std::chrono::milliseconds(request.count()));
    return {};
  }
  Row erase(lockstep::Write& at, const Row& request) {
    const std::optional<Row> row = find(at, request.key());
    rows_.erase(request.key());
    renewals_.cancel(request.key());
    return row.value_or(Row());
  }
  Row purge(lockstep::Write& /*at*/, const Row& request) {
    purges_.start(request.key().substr(0, 1));
    return {};
  }
  lockstep::Step purge_one(lockstep::Write& /*at*/, const std::string& prefix) {
    const auto first = rows_.with_prefix(prefix).first();
    if (first) rows_.erase(first->first);
    return first ? lockstep::Step::again : lockstep::Step::done;
  }
  void on_renewal(lockstep::Write& at, const std::string& key) {
    if (const std::optional<Row> row = find(at, key)) charges.add(*row);
  }
  void on_charged(lockstep::Write& at, const Row& request, const std::string& /*response*/) {
    if (find(at, request.key())) receipts_.put(at.index, request.key());
  }

  Row get(const lockstep::Read& at, const Row& request) const { return find(at, request.key()).value_or(Row()); }
  Row count(const Row& /*request*/) const {
    Row response;
    response.set_count(static_cast<std::uint32_t>(rows_.size()));
    return response;
  }
  lockstep::Next<Row> feed(const lockstep::Read& at, Row& request) const {
    const auto next = receipts_.from(request.position() + 1).first();
    if (!next) return at.wait();
    request.set_position(next->first);
    Row receipt;
    receipt.set_key(next->second);
    return receipt;
  }

  lockstep::Table<std::string, Row> rows_{this, "rows"};
  lockstep::Table<std::uint64_t, std::string> receipts_{this, "receipts"};
  lockstep::Timers<std::string> renewals_{this, "renewals", &Accounts::on_renewal};
  lockstep::Tasks<std::string> purges_{this, "purges", &Accounts::purge_one};
  std::optional<lockstep::UniqueIndex<std::string, Row, std::string>> by_name_;
  std::optional<lockstep::Index<std::string, Row, std::string>> by_owner_;
};

struct FirstAccounts : Accounts {
  FirstAccounts() : Accounts(1) {}
};

struct AccountsSimulation : lockstep::Simulation<Accounts> {
  using Row = features::Row;

  AccountsSimulation() {
    upgrade_from<FirstAccounts>();
    fake(&Accounts::charges, [](lockstep::TestContext& /*test*/, const Row& row, const lockstep::Delivery& delivery) {
      // Some requests stay in the outbox for seconds, and so get into backups.
      const bool is_busy = row.owner() != "a" && delivery.attempt < 7;
      return is_busy ? lockstep::Error{lockstep::Code::unavailable, "busy"} : lockstep::Result<std::string>("paid");
    });
    add_call("Put", 10);
    add_call("Get", 5);
    add_call("Erase", 3);
    add_call("Purge", 1);
    action("stream", 1, [](lockstep::TestClient& client) {
      lockstep::Stream<Row> stream = client.stream<Row>(client.pick({"Feed", "List"}), Row());
      for (int count = client.between(1, 4); count > 0 && stream.next();) --count;
    });
  }

  void add_call(const std::string& method, std::uint32_t weight) {
    action(method, weight, [method](lockstep::TestClient& client) {
      Row row;
      row.set_key(client.pick({"a", "b", "c"}));
      row.mutable_key()->append(std::to_string(client.between(0, 9)));
      row.set_value(client.unique());
      if (client.chance(20)) row.mutable_value()->append(1500, '.');
      row.set_count(client.between(0U, 5000U));
      static_cast<void>(client.call<Row>(method, row));
    });
  }
};

}  // namespace service::testing
