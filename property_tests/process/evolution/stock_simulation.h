// property_tests/process/evolution/stock_simulation.h: a service with each kind of declared migration, of which no drop guards most.
//
//   1  Goods are stored in `shelf`, which has a unique index of their names, and in `cellar`.
//   2  A rewrite of `shelf` changes every name, so that a new name may equal the old name of another row.
//   3  Both are copied into `items`: `shelf` without its empty rows, and each row of `cellar` as two. A third copy has colliding keys.
//   4  That copy is abandoned. `items` is copied into a set.
//   5  The copies end, and handlers use `items`. Only `cellar` is dropped.
//   6  A rewrite of `items` keeps its index.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "features.pb.h"
#include "lockstep/service.h"
#include "lockstep/simulation.h"

namespace service::testing {

class Stock : public lockstep::Service {
 public:
  using Row = features::Row;

  Stock() : Service("features.Rows", 6) {
    reads_may_throw();
    method("Put", &Stock::put);
    method("Erase", &Stock::erase);
    method("Get", &Stock::get);
    gauge("stock_total", "The amount of all goods. It reads a row.", [this] { return total_.get(); });
    add_invariant("the total has all goods", &Stock::has_right_total);

    migrate_in_place("exclaim", lockstep::since(2), shelf_, exclaimed_if_small).or_else(exclaimed);
    migrate_by_copy("from_shelf", lockstep::since(3), shelf_, items_, unless_empty).until(5);
    migrate_by_copy("from_cellar", lockstep::since(3), cellar_, items_, in_halves_if_small).or_else(in_halves);
    migrate_by_copy("collides", lockstep::since(3), shelf_, owners_, [](std::uint32_t key, const Row& /*row*/) { return key / 2; });
    drop("owners", lockstep::since(4));
    migrate_by_copy("list", lockstep::since(4), items_, listed_, [](std::uint32_t key, const Row& /*row*/) { return key; }).until(5);
    drop("cellar", lockstep::since(5));
    migrate_in_place("grams", lockstep::since(6), items_, in_grams).keeps_indexes();
  }

 private:
  using Item = std::pair<std::uint32_t, Row>;
  static constexpr std::uint32_t kShelfKeys = 20;  // higher keys are in the cellar

  static Row exclaimed(std::uint32_t /*key*/, Row row) {
    row.set_name(row.name() + "!");
    return row;
  }
  static std::optional<Item> unless_empty(std::uint32_t key, const Row& row) {
    return row.position() > 0 ? std::optional(Item(key, row)) : std::nullopt;
  }
  static std::vector<Item> in_halves(std::uint32_t key, std::uint64_t amount) {
    std::vector<Item> halves = {{key, {}}, {key + 100, {}}};
    halves[0].second.set_position(amount / 2);
    halves[1].second.set_position(amount - amount / 2);
    return halves;
  }
  // These two throw for the largest amount.
  static Row exclaimed_if_small(std::uint32_t key, Row row) {
    static_cast<void>(std::stoi(row.position() < 5 ? "0" : "large"));
    return exclaimed(key, std::move(row));
  }
  static std::vector<Item> in_halves_if_small(std::uint32_t key, std::uint64_t amount) {
    static_cast<void>(std::stoi(amount < 5 ? "0" : "large"));
    return in_halves(key, amount);
  }
  static Row in_grams(std::uint32_t /*key*/, Row row) {
    row.set_position(1000 * row.position());
    return row;
  }

  // In kilograms.
  std::uint64_t amount(const lockstep::Read& at, std::uint32_t key) const {
    if (at.version >= 5) return items_.get(key).value_or(Row()).position() / (at.version >= 6 ? 1000 : 1);
    return key < kShelfKeys ? shelf_.get(key).value_or(Row()).position() : cellar_.get(key).value_or(0);
  }
  bool has_right_total(const lockstep::Read& at) const {
    std::uint64_t sum = 0;
    for (std::uint32_t key = 0; key < 2 * kShelfKeys; ++key) sum += amount(at, key) + amount(at, key + 100);
    return sum == total_.get();
  }

  // `count` is the key, and `position` the amount.
  Row put(lockstep::Write& at, const Row& row) {
    const std::uint32_t key = row.count();
    total_.set(total_.get() + row.position() - amount(at, key));
    if (at.version >= 5) items_.put(key, at.version >= 6 ? in_grams(key, row) : row);
    else if (key < kShelfKeys) shelf_.put(key, at.version >= 2 ? exclaimed(key, row) : row);
    else cellar_.put(key, row.position());
    return {};
  }

  Row erase(lockstep::Write& at, const Row& row) {
    const std::uint32_t key = row.count();
    total_.set(total_.get() - amount(at, key));
    if (at.version >= 5) items_.erase(key);
    else if (key < kShelfKeys) shelf_.erase(key);
    else cellar_.erase(key);
    return {};
  }

  // Each branch reads an index or a table for which it may have to wait.
  Row get(const lockstep::Read& at, const Row& request) const {
    const auto found = at.version >= 3 ? by_owner_.find(request.owner()).first() : by_name_.get(request.name());
    Row response = found ? found->second : Row();
    if (at.version == 4) response.set_count(static_cast<std::uint32_t>(listed_.size()));
    return response;
  }

  lockstep::Table<std::uint32_t, Row> shelf_{this, "shelf"};
  lockstep::UniqueIndex<std::uint32_t, Row, std::string> by_name_{this, "by_name", shelf_, &Row::name};
  lockstep::Table<std::uint32_t, std::uint64_t> cellar_{this, "cellar"};
  lockstep::Table<std::uint32_t, Row> items_{this, "items"};
  lockstep::Index<std::uint32_t, Row, std::string> by_owner_{this, "by_owner", items_, &Row::owner, lockstep::since(3)};
  lockstep::Set<std::uint32_t> owners_{this, "owners"};
  lockstep::Set<std::uint32_t> listed_{this, "listed"};
  lockstep::Value<std::uint64_t> total_{this, "total"};
};

struct StockSimulation : lockstep::Simulation<Stock> {
  StockSimulation() {
    for (const auto& [method, weight] : {std::pair("Put", 5U), std::pair("Erase", 2U), std::pair("Get", 1U)}) {
      action(method, weight, [name = method](lockstep::TestClient& client) {
        features::Row row;
        row.set_count(client.between(0U, 39U));
        row.set_name(std::string(client.between(0U, 30U), '!'));
        row.set_owner(client.pick({"red", "green"}));
        row.set_position(client.between(0U, 5U));
        static_cast<void>(client.call<features::Row>(name, row));
      });
    }
  }
};

}  // namespace service::testing
