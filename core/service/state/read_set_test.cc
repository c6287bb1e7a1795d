// Property: a read set covers every key that was read, and stays small. Unless it is coarse, it covers no other key.
// Method: few short keys, and some around the length at which a coarse set cuts keys; each key is tested against each read directly.
#include "core/service/state/read_set.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/hash.h"

namespace service {
namespace {

struct Read {
  TableId table = 0;
  std::string first;
  std::optional<std::string> end;
};

constexpr Limits kUsualLimits;

bool covers(std::string_view encoded, TableId table, const std::string& key) {
  std::string wake_key;
  set_wake_key(wake_key, table, key);
  const std::vector<node::RangeBounds> ranges = ReadSet::decode(encoded);
  return std::any_of(ranges.begin(), ranges.end(), [&](const node::RangeBounds& range) {
    return range.second.empty() ? range.first == wake_key : range.first <= wake_key && wake_key < range.second;
  });
}

TEST_CASE("a read set covers the keys that were read") {
  const std::string long_key(127, 'b');
  const std::vector<std::string> keys = {
      "", {'\0'}, "a", {'a', '\0'}, "ab", "b", "\xff", long_key, long_key + "a", long_key + "aa", long_key + "ab"};
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    std::uint64_t draws = 0;
    const auto draw = [&](std::size_t limit) { return base::mix64(seed, ++draws) % limit; };
    ReadSet set(kUsualLimits);
    std::vector<Read> reads(draw(6));
    for (Read& read : reads) {
      read.table = draw(3);
      read.first = keys[draw(keys.size())];
      const bool is_row = draw(2) == 0;
      if (is_row || draw(3) > 0) read.end = is_row ? read.first + '\0' : keys[draw(keys.size())];
      is_row ? set.add_row(read.table, read.first) : set.add_range(read.table, read.first, read.end);
    }
    const std::string encoded = set.encode();
    const std::string coarse = ReadSet::coarsen(encoded, kUsualLimits);
    for (std::size_t i = 0; i < 3 * keys.size(); ++i) {
      const std::string& key = keys[i / 3];
      const auto has_key = [&](const Read& read) { return read.table == i % 3 && read.first <= key && (!read.end || key < *read.end); };
      const bool was_read = std::any_of(reads.begin(), reads.end(), has_key);
      REQUIRE_EQ(covers(encoded, i % 3, key), was_read);
      if (was_read) REQUIRE(covers(coarse, i % 3, key));
    }
  }
}

TEST_CASE("a read set of many rows has few ranges") {
  ReadSet set(kUsualLimits);
  for (int i = 0; i < 5000; ++i) set.add_row(static_cast<TableId>(i % 2), std::to_string(i) + std::string(1000, '.'));
  const std::string encoded = set.encode();
  CHECK_LE(ReadSet::decode(encoded).size(), 64);
  CHECK_LE(encoded.size(), 20'000);
  for (int i = 0; i < 5000; i += 37) CHECK(covers(encoded, static_cast<TableId>(i % 2), std::to_string(i) + std::string(1000, '.')));
  CHECK_FALSE(covers(encoded, 2, "1"));
}

}  // namespace
}  // namespace service
