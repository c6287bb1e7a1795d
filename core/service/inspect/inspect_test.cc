// Tests that rows are decoded, and prefixes encoded, exactly as the templates of lockstep/encoding.h do it.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "core/service/inspect/catalog.h"
#include "core/service/inspect/key_prefix.h"
#include "core/service/inspect/row_encoder.h"
#include "core/service/inspect/row_json.h"
#include "core/service/testing/test_kinds.h"

namespace service {

namespace {

using namespace std::chrono_literals;
using lockstep::detail::encode;
using lockstep::detail::shape_of;
using testing::Kinds;

std::string member_of(const Shape& shape, std::string_view bytes) {
  std::string out;
  const bool fits = append_json_member(out, "v", shape, bytes);
  CHECK_EQ(fits, !out.starts_with(",\"raw_v\""));
  return out;
}

template <typename T>
std::string json_of(const T& value) {
  return member_of(shape_of<T>(), encode(value)).substr(std::string_view(",\"v\":").size());
}

template <typename Key>
base::Result<lockstep::detail::KeyRange> range_of(std::string_view prefix) {
  return parse_key_prefix({"t", TableKind::set, shape_of<Key>(), {}}, prefix);
}

template <typename Key>
bool selects(std::string_view prefix, const Key& key) {
  const base::Result<lockstep::detail::KeyRange> range = range_of<Key>(prefix);
  REQUIRE(range.has_value());
  return is_within(*range, encode(key));
}

// The value as a dump shows it, or the error.
template <typename T>
std::string read_as(std::string_view json) {
  const Shape shape = shape_of<T>();
  const base::Result<node::JsonTree> tree = node::JsonTree::parse(json);
  REQUIRE(tree.has_value());
  const base::Result<std::string> bytes = encode_json(shape, tree->root());
  return bytes ? member_of(shape, *bytes).substr(std::string_view(",\"v\":").size()) : bytes.error().detail;
}

}  // namespace

TEST_CASE("each type of key has a JSON form") {
  CHECK_EQ(json_of(true), "true");
  CHECK_EQ(json_of(std::int8_t{-128}), "-128");
  CHECK_EQ(json_of(std::numeric_limits<std::uint32_t>::max()), "4294967295");
  CHECK_EQ(json_of(std::numeric_limits<std::int64_t>::min()), R"("-9223372036854775808")");
  CHECK_EQ(json_of(std::numeric_limits<std::uint64_t>::max()), R"("18446744073709551615")");
  CHECK_EQ(json_of(kinds::RED), R"("RED")");
  CHECK_EQ(json_of(static_cast<kinds::Colour>(9)), "9");
  CHECK_EQ(json_of(Kinds::Size::large), "1");
  CHECK_EQ(json_of(std::string("a\"\n\0é", 6)), R"("a\"\n\u0000é")");
  CHECK_EQ(json_of(std::string("\xff")), R"({"base64":"/w=="})");
  CHECK_EQ(json_of(std::tuple(std::string("a\0", 2), std::pair(1, std::string("b")), std::string())), R"(["a\u0000",[1,"b"],""])");
}

TEST_CASE("times are seconds or dates, and a count of their unit beyond that range") {
  CHECK_EQ(json_of(-1500ms), R"("-1.500s")");
  CHECK_EQ(json_of(2h), R"("7200s")");
  CHECK_EQ(json_of(lockstep::Time::max()), R"("9223372036.854775807s")");
  CHECK_EQ(json_of(Kinds::Date(-1500ms)), R"("1969-12-31T23:59:58.500Z")");
  CHECK_EQ(json_of(std::chrono::sys_days(std::chrono::days(365))), R"("1971-01-01T00:00:00Z")");
  CHECK_EQ(json_of(std::chrono::hours::max()), R"("9223372036854775807")");
  CHECK_EQ(json_of(Kinds::Date::min()), R"("-9223372036854775808")");
  CHECK_EQ(json_of(std::chrono::duration<std::int64_t, std::ratio<1, 3>>(5)), R"("5")");
}

TEST_CASE("an operator's numbers and times are read as they are meant, or refused with the cause") {
  using std::chrono::sys_seconds;
  CHECK_EQ(read_as<std::int32_t>("600.0"), "600");
  CHECK_EQ(read_as<std::uint64_t>("18446744073709551615"), R"("18446744073709551615")");
  CHECK_EQ(read_as<std::int32_t>("600.5"), "600.5 is out of range, or does not look like 42");
  CHECK(read_as<std::int64_t>("9007199254740993.0").ends_with("does not look like 42"));
  CHECK_EQ(read_as<sys_seconds>(R"("2027-03-01 13:00:00+01:00")"), R"("2027-03-01T12:00:00Z")");
  CHECK(read_as<sys_seconds>(R"("2027-03-01T12:00:00.123Z")").ends_with("the table has whole seconds; round it"));
  CHECK(read_as<std::chrono::minutes>(R"("61s")").ends_with("the table has multiples of 60 seconds; round it"));
  for (const char* const json : {R"("27-03-01T12:00:00Z")", "1803902400"})
    CHECK(read_as<sys_seconds>(json).ends_with(R"(is not a date like "2030-01-31T12:00:00Z")"));
  CHECK(read_as<std::chrono::milliseconds>(R"(" -3.5s")").ends_with(R"(is not a duration in seconds, like "1.5s")"));
  CHECK(read_as<std::chrono::nanoseconds>(R"("9223372037s")").ends_with("is out of range for the table's type"));
  CHECK(read_as<std::string>(R"({"base64":"YQ==","text":"b"})").ends_with(R"(does not look like "text")"));

  using Nanodate = std::chrono::sys_time<std::chrono::nanoseconds>;
  for (const Nanodate date : {Nanodate::min(), Nanodate::max()}) CHECK_EQ(read_as<Nanodate>(json_of(date)), json_of(date));
  CHECK_EQ(read_as<Kinds::Date>(json_of(Kinds::Date::min())), json_of(Kinds::Date::min()));
}

TEST_CASE("bytes that do not fit their type are shown in base64") {
  CHECK_EQ(member_of(shape_of<std::uint64_t>(), "abc"), R"(,"raw_v":"YWJj")");
  CHECK_EQ(member_of(shape_of<std::uint64_t>(), "123456789"), R"(,"raw_v":"MTIzNDU2Nzg5")");
  CHECK_EQ(member_of(shape_of<std::uint8_t>(), encode(256U)), R"(,"raw_v":"AAAAAAAAAQA=")");
  CHECK_EQ(member_of(shape_of<std::int8_t>(), encode(-129)), R"(,"raw_v":"f////////38=")");
  CHECK_EQ(member_of(shape_of<bool>(), encode(2U)), R"(,"raw_v":"AAAAAAAAAAI=")");
  CHECK_EQ(member_of(shape_of<std::pair<std::string, bool>>(), "a"), R"(,"raw_v":"YQ==")");
  CHECK_EQ(member_of(shape_of<kinds::Item>(), "\xff"), R"(,"raw_v":"/w==")");
  CHECK_EQ(member_of(shape_of<void>(), "a"), R"(,"raw_v":"YQ==")");
  CHECK_EQ(member_of(shape_of<void>(), ""), "");
  CHECK_EQ(member_of(TableInfo().value, ""), R"(,"raw_v":"")");
}

TEST_CASE("the catalog knows the kind of each table, and the rows that the library writes") {
  const Schema schema(std::make_unique<Kinds>());
  const std::vector<TableInfo> catalog = catalog_of(schema);
  std::string kinds;
  for (const char* const name : {"rows", "names", "total", "by_owner", "alarms", "purges", "sends", "$by_owner.fill"}) {
    kinds.append(to_text(find_table(catalog, name)->kind)).append(" ");
  }
  CHECK_EQ(kinds, "table set value index timers tasks outbox tasks ");
  CHECK_EQ(find_table(catalog, "nothing"), nullptr);
  CHECK_EQ(member_of(find_table(catalog, "purges")->key, encode(std::pair(std::string("k"), 3U))), R"(,"v":["k",3])");
  CHECK_EQ(member_of(find_table(catalog, "purges")->value, encode(lockstep::Time(2s))), R"(,"v":"2s")");
}

TEST_CASE("a prefix selects the beginning of a string, and whole elements of a tuple") {
  using Pair = std::pair<std::string, std::string>;
  CHECK(selects<std::string>("an", "ann"));
  CHECK(selects<std::string>("[", "[1]"));
  CHECK_FALSE(selects<std::string>("an", "ao"));
  CHECK(selects<Pair>("", {"x", "y"}));
  CHECK(selects<Pair>("ann", {"ann", "x"}));
  CHECK_FALSE(selects<Pair>("ann", {"anna", "x"}));
  CHECK(selects<Pair>(R"(["ann","x"])", {"ann", "x"}));
  CHECK_FALSE(selects<Pair>(R"(["ann","x"])", {"ann", "xy"}));
  CHECK(selects<Pair>(R"([{"base64":"/w=="}])", {"\xff", ""}));

  using Nested = std::pair<std::tuple<std::int32_t, kinds::Colour, bool>, Kinds::Date>;
  const Nested key = {{-7, kinds::RED, true}, Kinds::Date(-1500ms)};
  for (const char* const prefix : {"-7", "[[-7]]", R"([["-7","RED"]])", "[[-7,1,true]]"}) CHECK(selects(prefix, key));
  CHECK(selects(json_of(key), key));
  CHECK_FALSE(selects("[[-7,0]]", key));
  CHECK(selects("18446744073709551615", std::numeric_limits<std::uint64_t>::max()));
  CHECK_FALSE(selects("4", std::uint64_t{42}));
  CHECK(selects("120s", 2min));
}

TEST_CASE("a prefix that no key can have is an error") {
  using Key = std::pair<std::pair<std::uint8_t, std::string>, std::chrono::minutes>;
  for (const char* const prefix :
       {"x", "256", "-1", "1.5", "[", "[[1,2]]", R"([[1],"60s"])", R"([[1,"a"],"61s"])", R"([[1,"a"],"60s",3])", "[[{}]]"}) {
    CAPTURE(prefix);
    const auto range = range_of<Key>(prefix);
    REQUIRE_FALSE(range.has_value());
    CHECK_EQ(range.error().detail, R"(the prefix does not fit the keys of "t", which look like [[42,"text"],"5400s"])");
  }
  CHECK_FALSE(range_of<void>("a").has_value());
}

}  // namespace service
