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
#include "core/service/testing/test_tables.h"

namespace service {

using testing::StoreOfTables;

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
      for (std::uint64_t step = 0; step <= draw % 6; ++step) {
        const std::uint64_t choice = base::mix64(draw, step);
        const std::string key = std::to_string(choice / 16 % (choice % 2 == 0 ? 3 : 40));
        const std::optional<std::string> value = model.contains(key) ? std::optional(model[key]) : std::nullopt;
        if (choice % 16 < 2) REQUIRE_EQ(store.tables().erase(0, key), model.erase(key) > 0);
        else if (choice % 16 < 8) REQUIRE(store.tables().get(0, key, ReadKind::lookup).value() == value);
        else store.put_in_entry(key, model[key] = std::to_string(choice) + std::string(choice / 1024 % 14, '+'), 0, choice % 16 > 13);
        store.tables().check_key(0, key);
        REQUIRE_LE(store.tables().cache().row_count(), options.recent_rows);
      }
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

TEST_CASE("a cached row that has changed in memory is not used") {
  StoreOfTables store(1000);
  store.put_in_entry("key", "value", 0, true);
  store.commit();
  const std::string_view cached = store.tables().get(0, "key").value().value_or("");
  REQUIRE_EQ(cached, "value");
  const_cast<char&>(cached.front()) ^= 1;  // NOLINT(cppcoreguidelines-pro-type-const-cast): as faulty memory would
  CHECK_FALSE(store.tables().get(0, "key").has_value());
}

TEST_CASE("lookups fill the cache up to its limit, and scans only up to a smaller one") {
  sqlite::BackendOptions options;
  options.bulk_bytes_min = 1;  // A scan caches no smaller row.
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
