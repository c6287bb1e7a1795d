#include "core/etcd/state/key_ranges.h"

#include <doctest/doctest.h>

#include <string>

namespace etcd {

namespace {
const std::string kUnbounded(1, '\0');
}

TEST_CASE("adjacent and overlapping ranges are merged") {
  KeyRanges ranges;
  ranges.add("a", "b");
  ranges.add("b", "c");
  ranges.add("bb", "bc");
  ranges.add("d", "");
  ranges.add(std::string("d\0", 2), "e");  // the first key after d
  ranges.add("x", kUnbounded);
  CHECK(ranges.covers("a", ""));
  CHECK(ranges.covers("a", "c"));
  CHECK(ranges.covers("d", "e"));
  CHECK(ranges.covers("z", kUnbounded));
  CHECK(ranges.covers("x", "y"));
  CHECK_FALSE(ranges.covers("c", ""));
  CHECK_FALSE(ranges.covers("a", "d"));
  CHECK_FALSE(ranges.covers("a", kUnbounded));
  CHECK_FALSE(ranges.covers("", ""));
}

TEST_CASE("an empty set covers nothing") {
  const KeyRanges ranges;
  CHECK_FALSE(ranges.covers("a", ""));
  CHECK(ranges.covers(LeaseKeys()));
  CHECK_FALSE(ranges.covers(LeaseKeys{"a"}));
}

TEST_CASE("a range that ends before it begins is covered if its first key is") {
  KeyRanges ranges;
  ranges.add("b", "m");
  CHECK(ranges.covers("d", "c"));
  CHECK(ranges.covers("d", "a"));
  CHECK(ranges.covers("b", "b"));
  CHECK_FALSE(ranges.covers("m", "b"));
}

TEST_CASE("each key of a lease is in a range") {
  KeyRanges ranges;
  ranges.add("a", "c");
  ranges.add("e", "");
  CHECK(ranges.covers(LeaseKeys{"a", "ab", "b", "e"}));
  CHECK_FALSE(ranges.covers(LeaseKeys{"a", "d", "e"}));
  CHECK_FALSE(ranges.covers(LeaseKeys{"a", "e", "ee"}));
}

}  // namespace etcd
