#include "core/service/state/draft.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>

#include "core/base/hash.h"
#include "core/service/testing/test_tables.h"

namespace service::testing {
namespace {

using lockstep::detail::Seek;
using RowMap = std::map<std::string, std::string>;

std::optional<std::string> seek_in(const RowMap& rows, const std::string& key, Seek where) {
  const auto found = where == Seek::last ? rows.end() : where == Seek::after ? rows.upper_bound(key) : rows.lower_bound(key);
  if (where == Seek::at_or_after || where == Seek::after) return found != rows.end() ? std::optional(found->first) : std::nullopt;
  return found != rows.begin() ? std::optional(std::prev(found)->first) : std::nullopt;
}

void apply_oldest(StoreOfTables& store, Draft& draft) {
  const Draft::Change& change = draft.changes().front();
  const std::string key(change.key());
  if (change.existed) REQUIRE_EQ(store.tables().contains(0, key), *change.existed);
  if (change.is_put) store.put_in_entry(key, std::string(change.value()), 0, change.is_cached);
  else store.tables().erase(0, key);
  store.commit();
  draft.drop_applied();
}

TEST_CASE("a draft reads as a map does, while its transactions commit, roll back and are applied") {
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    CAPTURE(seed);
    StoreOfTables store(1000);
    Draft draft(store.tables());
    RowMap committed;
    for (std::uint64_t transaction = 0; transaction < 300; ++transaction) {
      const std::uint64_t draw = base::mix64(seed, transaction);
      RowMap rows = committed;
      for (std::uint64_t step = 0; step <= draw % 12; ++step) {
        const std::uint64_t choice = base::mix64(draw, step);
        const std::string key = std::to_string(choice / 16 % (4 + seed % 3 * 10));
        if (choice % 16 < 4) REQUIRE_EQ(draft.erase(0, key), rows.erase(key) > 0);
        else if (choice % 16 < 8) draft.put(0, key, rows[key] = std::to_string(choice));
        else if (choice % 16 < 10) REQUIRE(draft.get(0, key).value() == (rows.contains(key) ? std::optional(rows[key]) : std::nullopt));
        else if (transaction >= seed) REQUIRE(draft.seek(0, key, Seek(choice / 4096 % 4)) == seek_in(rows, key, Seek(choice / 4096 % 4)));
        REQUIRE_EQ(draft.contains(0, key), rows.contains(key));
        // The first size() comes before the first seek() or after it.
        if (transaction >= seed * 7 % 60) REQUIRE_EQ(draft.size(0), rows.size());
      }
      REQUIRE_EQ(draft.growth(1), std::ssize(rows) - std::ssize(committed));
      if (draw / 16 % 4 == 0) draft.roll_back();
      else committed = rows;
      draft.commit();
      for (std::uint64_t left = draw / 64 % 4 == 0 ? draw / 256 % 30 : 0; left > 0 && !draft.changes().empty(); --left)
        apply_oldest(store, draft);
      draft.check_invariants();
    }
  }
}

TEST_CASE("a draft counts only the bytes that its open transaction adds") {
  StoreOfTables store(1000);
  store.put("a", "12345");
  Draft draft(store.tables());
  const auto added_bytes = [&draft] { return draft.added_bytes([](TableId /*table*/) { return true; }).value(); };
  draft.put(0, "a", "1234567");
  CHECK_EQ(added_bytes(), 2);
  draft.commit();
  draft.put(0, "a", "12345678");
  draft.put(0, "b", "1");
  CHECK_EQ(added_bytes(), 3);
  draft.erase(0, "a");
  CHECK_EQ(added_bytes(), 0);
}

}  // namespace
}  // namespace service::testing
