#include "storage/sqlite/recent_rows.h"

#include <doctest/doctest.h>

#include <string>

namespace sqlite {

namespace {

constexpr std::size_t kPlaces = 4;

std::string kept_value(RecentRows& rows, std::uint64_t id) {
  const std::optional<RowView> row = rows.find(id);
  return row ? std::string(row->value) : "none";
}

}  // namespace

TEST_CASE("a row that was kept is found, until another one takes its place") {
  RecentRows rows(kPlaces, 100);
  CHECK_EQ(kept_value(rows, 1), "none");
  rows.keep({Bucket::key, 1, 7, 3, "one"});
  rows.keep({Bucket::key, 2, 8, 0, "two"});
  const std::optional<RowView> found = rows.find(1);
  REQUIRE(found.has_value());
  CHECK_EQ(found->id, 1);
  CHECK_EQ(found->main, 7);
  CHECK_EQ(found->sub, 3);
  CHECK_EQ(found->value, "one");
  rows.end_turn();
  rows.keep({Bucket::key, 1 + kPlaces, 9, 0, "five"});
  CHECK_EQ(kept_value(rows, 1), "none");
  CHECK_EQ(kept_value(rows, 1 + kPlaces), "five");
  CHECK_EQ(kept_value(rows, 2), "two");
}

TEST_CASE("a view stays valid until the turn ends, even if its slot is needed") {
  RecentRows rows(kPlaces, 100);
  const std::string value(30, 'a');  // too long for the small string optimization
  rows.keep({Bucket::key, 1, 1, 0, value});
  const std::optional<RowView> view = rows.find(1);
  REQUIRE(view.has_value());
  rows.forget(1);
  rows.keep({Bucket::key, 1 + kPlaces, 2, 0, std::string(30, 'b')});
  CHECK_EQ(view->value, value);
  CHECK_EQ(kept_value(rows, 1), "none");
  CHECK_EQ(kept_value(rows, 1 + kPlaces), "none");
  rows.end_turn();
  rows.keep({Bucket::key, 1 + kPlaces, 2, 0, "b"});
  CHECK_EQ(kept_value(rows, 1 + kPlaces), "b");
}

TEST_CASE("values stay within the byte limit, and removing one frees space") {
  RecentRows rows(kPlaces, 10);
  rows.keep({Bucket::key, 1, 1, 0, "123456"});
  rows.keep({Bucket::key, 2, 1, 0, "12345"});
  CHECK_EQ(kept_value(rows, 2), "none");
  CHECK_EQ(rows.bytes(), 6);
  rows.end_turn();
  rows.keep({Bucket::key, 1 + kPlaces, 1, 0, "12"});
  rows.keep({Bucket::key, 2, 1, 0, "12345"});
  CHECK_EQ(kept_value(rows, 2), "12345");
  CHECK_EQ(rows.bytes(), 7);
}

TEST_CASE("without places nothing is kept") {
  RecentRows rows(0, 100);
  rows.keep({Bucket::key, 1, 1, 0, "one"});
  rows.forget(1);
  CHECK_EQ(kept_value(rows, 1), "none");
}

}  // namespace sqlite
