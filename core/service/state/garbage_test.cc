// Which superseded rows stay in the store, and which rows in the cache.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "core/service/batch_limits.h"
#include "core/service/state/row_set.h"
#include "core/service/state/tables.h"
#include "storage/sqlite/test_member.h"

namespace service {
namespace {

class StoreOfTables {
 public:
  // A batch ends after so many rows, or deletions.
  explicit StoreOfTables(std::uint64_t batch_rows, sqlite::BackendOptions options = {}) : member_(sim_, std::move(options)) {
    member_.options().batch_rows = batch_rows;
    REQUIRE(member_.open());
    member_.backend().use_packs();
    REQUIRE(reload());
  }

  Tables& tables() { return *tables_; }
  void write_batches() { sim_.run_for(std::chrono::milliseconds(50)); }

  void commit() {
    tables_->commit([](auto&&... /*change*/) {});
    tables_->delete_obsolete_rows();
    member_.backend().finish_entry({base::Term(1), member_.backend().applied().next()});
  }
  void put(const std::string& key, const std::string& value = "", TableId table = 0) {
    tables_->put(table, key, value);
    commit();
  }

  std::map<std::string, std::size_t> row_counts() {
    std::map<std::string, std::size_t> counts;
    for_each_row([&](const sqlite::RowView& row) { ++counts[std::string(decode_row(row.value)->key)]; });
    return counts;
  }

  // As at a restart.
  bool reload() {
    const std::uint64_t next_row = tables_ ? tables_->next_row() : 1;
    tables_.emplace(member_.backend(), std::vector<std::string>{"table", "index"}, member_.options(), Limits().small_row_bytes_max);
    tables_->set_next_row(next_row);
    for_each_row([&](const sqlite::RowView& row) { REQUIRE(tables_->load(row)); });
    return tables_->finish_loading();
  }

 private:
  template <typename Visit>
  void for_each_row(const Visit& visit) {
    const auto row_from = [this](std::uint64_t id) { return member_.backend().read_at_or_after(sqlite::Bucket::key, id).value(); };
    for (std::optional<sqlite::RowView> row = row_from(0); row; row = row_from(row->id + 1)) visit(*row);
  }

  io::sim::Simulation sim_{1};
  sqlite::testing::TestMember member_;
  std::optional<Tables> tables_;
};

}  // namespace

TEST_CASE("a key has two rows at most, and five once all members can read that") {
  StoreOfTables store(1);
  for (int i = 0; i < 100; ++i) store.put(std::to_string(i));
  for (int i = 0; i < 10; ++i) store.put("hot");
  CHECK_EQ(store.row_counts()["hot"], 2);

  store.tables().allow_several_garbage_rows();
  for (int i = 0; i < 10; ++i) store.put("hot");
  CHECK_EQ(store.row_counts()["hot"], 5);

  // A restored cluster begins at the first feature level.
  REQUIRE(store.reload());
  store.put("hot");
  CHECK_EQ(store.row_counts()["hot"], 2);
}

TEST_CASE("an unwritten or large row is deleted as soon as it is superseded") {
  StoreOfTables store(30);
  store.put("large", std::string(Limits().small_row_bytes_max, 'x'));
  for (int i = 0; i < 100; ++i) store.put(std::to_string(i));
  store.put("99");
  store.put("large");
  store.put("0");
  CHECK_EQ(store.row_counts()["99"], 1);
  CHECK_EQ(store.row_counts()["large"], 1);
  CHECK_EQ(store.row_counts()["0"], 2);
}

TEST_CASE("the rows of one table allow no garbage in another") {
  StoreOfTables store(1);
  store.tables().allow_several_garbage_rows();
  for (int i = 0; i < 100; ++i) store.put(std::to_string(i), "", 1);
  for (int i = 0; i < 20; ++i) store.put(i % 2 == 0 ? "a" : "b");
  CHECK_EQ(store.row_counts()["a"] + store.row_counts()["b"], 3);
}

TEST_CASE("no superseded or erased row returns, and garbage stays limited") {
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    CAPTURE(seed);
    sqlite::BackendOptions options;
    options.recent_rows = seed % 5 == 0 ? 100 : seed % 5 - 1;
    options.recent_value_bytes = 30;
    StoreOfTables store(1 + seed % 4 * 5, options);
    std::map<std::string, std::string> model;
    for (std::uint64_t entry = 0; entry < 600; ++entry) {
      if (seed % 3 != 0) store.tables().allow_several_garbage_rows();
      const std::uint64_t draw = base::mix64(seed, entry);
      std::map<std::string, std::string> changed = model;
      for (std::uint64_t step = 0; step <= draw % 6; ++step) {
        const std::uint64_t choice = base::mix64(draw, step);
        const std::string key = std::to_string(choice / 16 % (choice % 2 == 0 ? 3 : 40));
        const std::optional<std::string> value = changed.contains(key) ? std::optional(changed[key]) : std::nullopt;
        if (choice % 16 < 2) REQUIRE_EQ(store.tables().erase(0, key), changed.erase(key) > 0);
        else if (choice % 16 < 8) REQUIRE(store.tables().get(0, key, ReadKind::lookup).value() == value);
        else store.tables().put(0, key, changed[key] = std::to_string(choice) + std::string(choice / 1024 % 14, '+'));
        REQUIRE_LE(store.tables().cache().row_count(), options.recent_rows);
      }
      if (draw % 7 == 0) store.tables().roll_back();
      else model = changed;
      store.commit();
      if (entry % 9 == 0) store.write_batches();
      if (entry % 50 != 49) continue;
      REQUIRE(store.reload());
      REQUIRE_EQ(store.tables().row_count(), model.size());
      for (const auto& [key, value] : model) REQUIRE(store.tables().get(0, key).value() == value);
      std::size_t rows = 0;
      for (const auto& [key, count] : store.row_counts()) rows += count;
      REQUIRE_LE(rows, model.size() * 3 / 2);
    }
  }
}

TEST_CASE("a row that is read and written again and again reaches the store once for each batch") {
  StoreOfTables store(1000);
  for (int i = 0; i < 500; ++i) {
    const std::string before(store.tables().get(0, "counter").value().value_or("0"));
    store.put("counter", std::to_string(std::stoi(before) + 1));
  }
  CHECK_EQ(store.row_counts()["counter"], 1);
  REQUIRE(store.reload());
  CHECK(store.tables().get(0, "counter").value() == "500");
}

TEST_CASE("lookups fill the cache up to its limit, and scans only up to a smaller one") {
  sqlite::BackendOptions options;
  options.scan_cache_bytes = 10'000;
  options.lookup_cache_bytes = 40'000;
  StoreOfTables store(1000, options);
  for (int i = 0; i < 2000; ++i) store.put(std::to_string(i), "value");
  const auto bytes_after_reading = [&](ReadKind kind) {
    for (int i = 0; i < 2000; ++i) REQUIRE(store.tables().get(0, std::to_string(i), kind).value() == "value");
    return store.tables().cache().memory_bytes();
  };
  CHECK_EQ((bytes_after_reading(ReadKind::scan) - 1) / 1000, 9);
  CHECK_EQ((bytes_after_reading(ReadKind::lookup) - 1) / 1000, 49);
  CHECK_EQ((bytes_after_reading(ReadKind::scan) - 1) / 1000, 49);
}

TEST_CASE("a row set gives its IDs in a circle") {
  RowSet rows;
  std::set<std::uint64_t> model;
  for (std::uint64_t step = 0; step < 5000; ++step) {
    const std::uint64_t id = base::mix64(1, step) % 400;
    REQUIRE_EQ(rows.contains(id), model.contains(id));
    if (model.insert(id).second) rows.insert(id);
    if (model.size() <= step / 100 % 20) continue;
    const std::uint64_t from = base::mix64(2, step) % 500;
    const auto next = model.lower_bound(from) != model.end() ? model.lower_bound(from) : model.begin();
    REQUIRE_EQ(rows.take_next(from), *next);
    model.erase(next);
    REQUIRE_EQ(rows.size(), model.size());
  }
}

}  // namespace service
