// The index and the row checksums with blocks so small that they split and merge all the time.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "io/work_list.h"
#include "property_tests/property.h"
#include "storage/mvcc/hash.h"
#include "storage/mvcc/test_store.h"

namespace mvcc {

namespace {

unsigned draw_below(unsigned bound) { return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange(0U, bound)); }

// Keys that are prefixes of each other, differ in the lowest and the highest byte, or need long varints.
std::string draw_key() {
  const std::vector<std::string> parts = {"a", std::string(1, '\0'), "\xff", "/registry/",
                                          std::string(draw_below(8) == 0 ? 5000 : 130, 'a')};
  std::string key;
  for (unsigned left = 1 + draw_below(3); left > 0; --left) key += parts[draw_below(5)];
  return key;
}

std::uint32_t hash_by_reading(testing::TestStore& test, Revision revision) {
  HashScan scan(test.store(), test.backend(), to_signed(revision));
  RC_ASSERT(scan.prepare_slice().has_value());
  while (!scan.run_slice({1000, 1U << 20U}).value()) test.let_time_pass(std::chrono::milliseconds(1));
  return scan.result().hash;
}

// A store, and a copy of its keys at each revision.
class BlockStory {
 public:
  explicit BlockStory(std::size_t block_size) : test_(block_size) {}

  void change(bool is_abandoned) {
    Keys keys = history_.back();
    test_.store().begin_entry();
    for (unsigned left = 1 + draw_below(4); left > 0; --left) {
      const std::string key = draw_key();
      if (const unsigned kind = draw_below(12); kind < 9) {
        test_.store().put(key, std::string(draw_below(300), 'v'), 0);
        ++keys[key];
      } else {
        const KeyRange range{kind == 9 ? kOpenEnd : key, kind == 10 ? "" : kOpenEnd};
        test_.store().erase(range);
        std::erase_if(keys, [&](const auto& one) { return range.is_single() ? one.first == key : one.first >= range.key; });
      }
    }
    check_count(keys, test_.store().newest());
    if (is_abandoned) return test_.store().abandon_entry();
    test_.store().end_entry();
    test_.backend().finish_entry({base::Term(1), test_.backend().applied().next()});
    if (test_.store().current().value() == history_.size()) history_.push_back(std::move(keys));
  }

  // A compaction's hash is by definition what HashKV returns for its revision just before.
  void compact() {
    test_.finish_compaction();
    const Revision revision = draw_readable();
    if (revision == test_.store().compacted()) return;
    const std::uint32_t expected = hash_by_reading(test_, revision);
    test_.entry([&](Store& store) { RC_ASSERT(store.compact(to_signed(revision)).has_value()); });
    while (test_.store().is_compaction_pending()) {
      test_.store().run_compaction_slice({1 + draw_below(8), 1 + draw_below(2)});
      if (draw_below(4) == 0) change(false);
    }
    RC_ASSERT(test_.store().compaction_hash() == expected);
  }

  void restart() {
    test_.let_time_pass();
    test_.reopen();
  }

  void check() {
    const Revision at = draw_readable();
    std::vector<Found> found;
    test_.store().find(testing::kAll, at, UINT64_MAX, found);
    std::vector<std::pair<const std::string, std::uint64_t>> listed;
    for (const Found& one : found) {
      listed.emplace_back(one.key, one.version.version);
      RC_ASSERT(test_.store().find(one.key, at) == std::optional(one.version));
    }
    RC_ASSERT(std::ranges::equal(listed, history_[at.value()]));
    RC_ASSERT(test_.store().live_key_count() == history_.back().size());
    for (int page = 0; page < 3; ++page) check_count(history_[at.value()], at);
  }

 private:
  using Keys = std::map<std::string, std::uint64_t>;  // with their versions

  Revision draw_readable() {
    const std::uint64_t first = test_.store().compacted().value_or(kEmptyStoreRevision).value();
    return Revision(first + draw_below(static_cast<unsigned>(history_.size() - first)));
  }

  // There are few ends, so that remembered counts are used.
  void check_count(const Keys& keys, Revision at) {
    const std::string from = draw_key();
    const KeyRange range{from, draw_below(2) == 0 ? kOpenEnd : "aa"};
    RangeCount counting(test_.store(), range, at);
    std::optional<std::uint64_t> count;
    while (!count) count = counting.run_slice(test_.store(), 1 + draw_below(5));
    const auto expected = std::count_if(keys.lower_bound(from), keys.end(), [&](const auto& one) { return !range.ends_before(one.first); });
    RC_ASSERT(*count == static_cast<std::uint64_t>(expected));
  }

  testing::TestStore test_;
  std::vector<Keys> history_ = std::vector<Keys>(2);
};

}  // namespace

PROPERTY("reads, counts and compaction hashes do not depend on the blocks") {
  property_tests::property("blocks", [] {
    BlockStory story(1 + draw_below(6));
    for (unsigned left = draw_below(50); left > 0; --left) {
      const unsigned kind = draw_below(20);
      if (kind == 0) {
        story.restart();
      } else if (kind < 4) {
        story.compact();
      } else {
        story.change(kind < 6);
      }
      story.check();
    }
  });
}

TEST_CASE("the pages of a list count in linear time, also when every key has changed since its revision") {
  constexpr std::uint64_t kKeys = 2000;
  constexpr std::uint64_t kPage = 20;
  const auto key = [](std::uint64_t number) { return std::to_string(10'000 + number); };
  testing::TestStore test;
  Store& store = test.store();
  for (int round = 0; round < 2; ++round) {
    test.entry([&](Store& open) {
      for (std::uint64_t number = 0; number < kKeys; ++number) open.put(key(number), "v", 0);
    });
  }
  const auto cost_of_count = [&](std::uint64_t first, Revision at) {
    const std::uint64_t before = store.budget().count(io::Work::key_seen);
    CHECK_EQ(RangeCount(store, {key(first), kOpenEnd}, at).run_slice(store, UINT64_MAX), kKeys - first);
    return store.budget().count(io::Work::key_seen) - before;
  };
  CHECK_LT(cost_of_count(0, store.current()), kKeys / 10);
  std::uint64_t cost = 0;
  for (std::uint64_t first = 0; first < kKeys; first += kPage) cost += cost_of_count(first, store.current().previous());
  CHECK_LE(cost, 2 * kKeys);
}

TEST_CASE("long keys end a slice sooner") {
  KeyIndex index;
  for (std::uint64_t row = 1; row <= 40; ++row) index.put(std::to_string(row % 20) + std::string(100'000, 'k'), Revision(row), RowId(row));
  std::uint64_t seen = 0;
  std::uint64_t count = 0;
  CHECK(index.visit_slice(testing::kAll, Revision(40), 1000, seen, [](std::string_view, const KeyVersion&) { return true; }));
  CHECK(index.count_slice(testing::kAll, Revision(1), 1000, seen, count));
  CompactionCursor cursor;
  CompactionBudget budget{1000, 1000};
  CHECK_FALSE(index.compact(Revision(40), cursor, budget, [](const KeyHistory&, const KeyVersion&) {}));
}

TEST_CASE("a compaction skips the blocks in which it removes nothing") {
  testing::TestStore test;
  const auto overwrite_and_compact = [&](int keys) {
    test.entry([&](Store& store) {
      for (int number = 0; number < keys; ++number) store.put(std::to_string(10'000 + number), "v", 0);
    });
    test.entry([](Store& store) { REQUIRE(store.compact(to_signed(store.current()))); });
    int slices = 0;
    for (; test.store().is_compaction_pending(); ++slices) test.store().run_compaction_slice({100, 100});
    return slices;
  };
  CHECK_GE(overwrite_and_compact(10'000), 50);  // each new row is hashed once
  CHECK_LE(overwrite_and_compact(1), 8);
}

}  // namespace mvcc
