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
#include "core/base/key_sorter.h"

namespace base {
namespace {

// Short keys that are often prefixes of each other, including the empty one; a few exceed a block.
std::string key_for(std::uint64_t draw) {
  std::string key;
  for (std::uint64_t i = 0; i < draw % 6; ++i) key += std::string_view("\0a\xff", 3)[mix64(draw, i) % 3];
  return draw / 6 % 50 == 0 ? key + std::string(3000, 'x') : key;
}

void check_reads(const KeyMap& map, const std::map<std::string, std::string>& model, const std::string& key) {
  const auto key_at = [&](auto at) { return at == model.end() ? std::nullopt : std::optional(at->first); };
  const auto key_before = [&](auto at) { return at == model.begin() ? std::nullopt : key_at(std::prev(at)); };
  REQUIRE_EQ(map.size(), model.size());
  REQUIRE(map.find(key) == (model.contains(key) ? std::optional(model.at(key)) : std::nullopt));
  REQUIRE(map.first_at_or_after(key) == key_at(model.lower_bound(key)));
  REQUIRE(map.first_after(key) == key_at(model.upper_bound(key)));
  REQUIRE(map.last_before(key) == key_before(model.lower_bound(key)));
  REQUIRE(map.last_before(std::nullopt) == key_before(model.end()));
}

}  // namespace

TEST_CASE("taking keys empties a key map in order") {
  std::map<std::string, std::string> model;
  KeyMap map(4);
  for (std::uint64_t i = 0; i < 300; ++i) {
    const std::string key = key_for(mix64(1, i));
    map.update(key, [&](std::optional<std::string_view> /*old*/) { return std::string_view(model[key] = std::to_string(i)); });
  }
  while (!model.empty()) {
    map.take_some([&model](std::string_view key, std::string_view value) {
      const auto first = model.extract(model.begin());
      REQUIRE((key == first.key() && value == first.mapped()));
    });
    check_reads(map, model, "a");
  }
}

TEST_CASE("a key map reads as a std::map while it grows and shrinks") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    CAPTURE(seed);
    std::map<std::string, std::string> model;
    for (std::uint64_t i = 0; i < seed * 5; ++i) model[key_for(mix64(~seed, i))] = "built";
    KeyMap map(2 + seed % 8);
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
      check_reads(map, model, key_for(mix64(draw, 1)));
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

  while (const std::optional<std::string> key = loaded.last_before(std::nullopt)) loaded.erase(*key);
  CHECK_EQ(loaded.memory_bytes(), KeyMap().memory_bytes());
}

}  // namespace base
