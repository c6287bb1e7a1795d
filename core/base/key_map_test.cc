#include "core/base/key_map.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/key_cursor.h"
#include "core/base/key_sorter.h"

namespace base {
namespace {

// Short keys that are often prefixes of each other, including the empty one; a few exceed a block.
std::string key_for(std::uint64_t draw) {
  std::string key;
  for (std::uint64_t i = 0; i < draw % 6; ++i) key += std::string_view("\0a\xff", 3)[mix64(draw, i) % 3];
  return draw / 6 % 50 == 0 ? key + std::string(3000, 'x') : key;
}

using Model = std::map<std::string, std::string>;

void put(KeyMap& map, Model& model, const std::string& key, std::string value) {
  model[key] = std::move(value);
  map.update(key, [&](std::optional<std::string_view> /*old*/) { return std::string_view(model.at(key)); });
}

// Takes a few steps in each direction. The cursor may have a place from before a change.
void check_reads(const KeyMap& map, const Model& model, const std::string& key, KeyMap::Cursor& cursor) {
  constexpr int kSteps = 3;
  const auto is_at = [&](bool is_found, Model::const_iterator row) {
    REQUIRE_EQ(is_found, row != model.end());
    if (is_found) REQUIRE((cursor.key() == row->first && cursor.value() == row->second && cursor.find(map, row->first) == row->second));
    return is_found;
  };
  const auto before = [&](Model::const_iterator row) { return row == model.begin() ? model.end() : std::prev(row); };
  REQUIRE_EQ(map.size(), model.size());
  REQUIRE(cursor.find(map, key) == (model.contains(key) ? std::optional(model.at(key)) : std::nullopt));
  is_at(cursor.go_before(map, std::nullopt), before(model.end()));
  is_at(cursor.go_to_or_after(map, key), model.lower_bound(key));

  std::string at = key;
  for (int i = 0; i < kSteps && is_at(cursor.go_before(map, at), before(model.lower_bound(at))); ++i) at = cursor.key();
  for (int i = 0; i < kSteps && is_at(cursor.go_after(map, at), model.upper_bound(at)); ++i) at = cursor.key();
}

Model rows_of(const KeyMap& map) {
  Model rows;
  KeyMap::Cursor cursor;
  for (bool is_found = cursor.go_to_or_after(map, {}); is_found; is_found = cursor.go_after(map, rows.rbegin()->first))
    rows.emplace(cursor.key(), cursor.value());
  return rows;
}

}  // namespace

TEST_CASE("taking keys empties a key map") {
  Model model;
  KeyMap map(4);
  KeyMap::Cursor cursor;
  for (std::uint64_t i = 0; i < 300; ++i) put(map, model, key_for(mix64(1, i)), std::to_string(i));
  while (!model.empty()) {
    map.take_some([&model](std::string_view key, std::string_view value) {
      const auto taken = model.extract(std::string(key));
      REQUIRE((!taken.empty() && value == taken.mapped()));
    });
    check_reads(map, model, "a", cursor);
  }
}

TEST_CASE("a cursor that rests on a key sees what changes next to it") {
  Model model;
  KeyMap map(4);
  KeyMap::Cursor cursor;
  for (const char* const key : {"a", "c", "e"}) put(map, model, key, "old");
  REQUIRE(cursor.go_to_or_after(map, "a"));
  put(map, model, "b", "new");
  REQUIRE(cursor.go_after(map, "a"));
  CHECK_EQ(cursor.key(), "b");

  REQUIRE(cursor.go_before(map, "f"));
  map.erase("c");
  REQUIRE(cursor.go_before(map, "e"));
  CHECK_EQ(cursor.key(), "b");
}

TEST_CASE("snapshots of a key map keep their keys while it changes") {
  for (std::uint64_t seed = 0; seed < 8; ++seed) {
    CAPTURE(seed);
    Model model;
    KeyMap map(2 + seed);
    std::vector<std::pair<KeyMap, Model>> snapshots;
    for (std::uint64_t step = 0; step < 2000; ++step) {
      const std::uint64_t draw = mix64(seed, step);
      const std::string key = key_for(draw);
      if (step % 150 == 0) snapshots.emplace_back(map.snapshot(), model);
      if (mix64(draw, 0) % 10 < (step / 500 % 2 == 0 ? 8 : 1)) put(map, model, key, std::to_string(step));
      else REQUIRE_EQ(map.erase(key), model.erase(key) > 0);
    }
    CHECK(rows_of(map) == model);
    while (map.size() > 0) map.take_some([](std::string_view /*key*/, std::string_view /*value*/) {});
    for (const auto& [snapshot, rows] : snapshots) CHECK(rows_of(snapshot) == rows);
  }
}

TEST_CASE("a change after a snapshot copies little of a key map, and only once") {
  Model model;
  KeyMap map;
  for (int i = 0; i < 100'000; ++i) put(map, model, std::to_string(100'000 + i), "old");
  const KeyMap snapshot = map.snapshot();
  put(map, model, "150000", "new");
  const std::uint64_t bytes = map.unshared_bytes();
  put(map, model, "150000", "newer");

  CHECK_GT(bytes, 0);
  CHECK_LT(bytes, map.memory_bytes() / 50);
  CHECK_EQ(map.unshared_bytes(), bytes);
}

TEST_CASE("a key map reads as a std::map while it grows and shrinks") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    CAPTURE(seed);
    std::map<std::string, std::string> model;
    for (std::uint64_t i = 0; i < seed * 5; ++i) model[key_for(mix64(~seed, i))] = "built";
    KeyMap map(2 + seed % 8);
    KeyMap::Cursor cursor;
    for (const auto& row : model)
      map.update(row.first, [&](std::optional<std::string_view> /*old*/) { return std::string_view(row.second); });
    for (std::uint64_t step = 0; step < 2000; ++step) {
      const std::uint64_t draw = mix64(seed, step);
      const std::string key = key_for(draw);
      const bool is_growing = step / 500 % 2 == 0;
      if (mix64(draw, 0) % 10 < (is_growing ? 8 : 1)) {
        const std::string value(draw % 7, 'v');
        map.update(key, [&](std::optional<std::string_view> old) -> std::string_view {
          REQUIRE_EQ(old.has_value(), model.contains(key));
          return value;
        });
        model[key] = value;
      } else {
        REQUIRE_EQ(map.erase(key), model.erase(key) > 0);
      }
      check_reads(map, model, key_for(mix64(draw, 1)), cursor);
    }
  }
}

TEST_CASE("a key map from which most keys are erased gives up most of its blocks") {
  KeyMap map;
  const auto key = [](int number) { return std::to_string(100'000 + number); };
  for (int i = 0; i < 16'000; ++i) map.update(key(i), [](std::optional<std::string_view> /*old*/) { return std::string_view(); });
  const std::size_t blocks_before = map.block_count();
  for (int i = 0; i < 16'000; ++i) {
    if (i % 16 != 0) map.erase(key(i));
  }
  CHECK_LT(map.block_count(), blocks_before / 4);
}

TEST_CASE("the sorter orders keys as a stable sort does") {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    KeySorter sorter(std::size_t{64} << (seed % 12));  // from a batch for each key to one for all
    std::vector<std::pair<std::string, std::string>> expected;
    for (std::uint64_t i = 0; i < seed * 3; ++i) {
      const std::uint64_t draw = mix64(seed, i);
      expected.emplace_back(key_for(draw) + std::string(mix64(draw, 7) % 9, '\0'), std::to_string(i));
      sorter.add(expected.back().first, expected.back().second);
    }
    std::stable_sort(expected.begin(), expected.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
    std::vector<std::pair<std::string, std::string>> sorted;
    sorter.drain([&](std::string_view key, std::span<const std::string_view> values) {
      if (!sorted.empty()) REQUIRE(sorted.back().first < key);
      for (const std::string_view value : values) sorted.emplace_back(key, value);
    });
    REQUIRE(sorted == expected);
  }
}

TEST_CASE("long keys need no more memory while they are loaded than they did before") {
  KeyMap running;
  KeySorter sorter(16U << 10U);
  std::size_t peak = 0;
  for (std::uint64_t i = 0; i < 20'000; ++i) {
    const std::string key = std::string(1000, 'p') + std::to_string(mix64(i, 1));
    running.update(key, [](std::optional<std::string_view> /*old*/) { return std::string_view("row"); });
    sorter.add(key, "row");
    peak = std::max(peak, sorter.memory_bytes());
  }
  KeyMap loaded;
  sorter.drain([&](std::string_view key, std::span<const std::string_view> values) {
    loaded.update(key, [&](std::optional<std::string_view> /*old*/) { return values.front(); });
  });
  CHECK_LE(peak, running.memory_bytes());
  CHECK_LE(loaded.memory_bytes(), running.memory_bytes());

  for (KeyMap::Cursor cursor; cursor.go_before(loaded, std::nullopt);) loaded.erase(std::string(cursor.key()));
  CHECK_EQ(loaded.memory_bytes(), KeyMap().memory_bytes());
}

}  // namespace base
