#include "core/service/evolution/comparison.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/service/evolution/row_check.h"

namespace service::inline lockstep_internal {

namespace {

// `lines` begins with the version, and has semicolons for its line breaks.
StoredSchema schema_from(std::string lines, const std::string& format = "2") {
  std::ranges::replace(lines, ';', '\n');
  const base::Result<StoredSchema> schema = parse_schema("lockstep-schema " + format + "\nservice S version=" + lines + "\nend\n");
  REQUIRE_MESSAGE(schema.has_value(), schema.error().detail);
  return *schema;
}

std::string refusal_of(const StoredSchema& stored, const std::string& build) {
  const base::Status fits = check_fit(stored, schema_from(build));
  return fits ? "" : fits.error().detail;
}

StoredSchema after_builds(const std::vector<std::string>& builds) {
  StoredSchema stored{"S"};
  for (const std::string& build : builds) {
    REQUIRE_EQ(refusal_of(stored, build), "");
    stored = parse_schema(to_text(merge_schemas(stored, schema_from(build), schema_from(build).version))).value();
  }
  return stored;
}

}  // namespace

TEST_CASE("a schema that an operator replaces keeps exactly the names that its version has retired") {
  const StoredSchema left = retired_part(schema_from("3; set kept; set earlier dropped=2; set now dropped=3; set later dropped=4"));
  std::vector<std::string> names;
  names.reserve(left.tables.size());
  for (const auto& table : left.tables) names.push_back(table.first);
  CHECK(names == std::vector<std::string>{"earlier", "now"});
}

TEST_CASE("each breaking change is named with its remedy") {
  struct Case {
    std::string stored;
    std::string build;
    std::string refusal;  // empty: the build fits
  };
  const std::string message = "1; value v value=.M; message .M; ";
  const Case cases[] = {
      {"1; set a key=int8,string", "1; set a key=int16,string; set b key=bool", ""},
      {"1; set a key=int16", "2; set a key=int8", "the set \"a\" has changed its key from int16 to int8"},
      {"1; value a value=uint32", "2; value a value=int64", "same signedness"},
      {"1; set a key=string", "2; set a key=string,string", "from string to <string,string>"},
      {"1; set a key=duration(1/1):int64", "2; set a key=duration(1/1000):int64", "has changed its key"},
      {"1; timers a key=bool", "2; tasks a key=bool", "has changed its kind"},
      {"1; outbox a response=bool", "2; outbox a response=string", "has changed its response"},
      {"1; set a", "1; set b", "drop(\"a\", lockstep::since(2)), and raise the service's version to 2"},
      {"1; unknown a", "1", ""},
      {"1; unknown a", "2; index a since=2", "give the index another name"},
      {"1", "2; index a", "lockstep::since(2)"},
      {"1; index a", "2; index a since=2", "has changed its since()"},
      {"1; index a", "2; index a unique", "has become unique"},
      {"1; set a", "2; unknown a dropped=2", "keep its declaration in this release"},
      {"1; index a", "2; unknown a dropped=2", "keep its declaration in this release"},
      {"2; set a", "2; set a dropped=2", "is dropped without a new version"},
      {"2; index a dropped=2", "3", "add oldest_version(2)"},
      {"2; index a dropped=2", "3 oldest=2", ""},
      {"2; set a dropped=2", "3 oldest=2; set a", "was dropped in version 2"},
      {"2; set a dropped=3", "3; set a", ""},
      {"2; set a", "2; set a; set b; copy m table=a target=b since=2", "would never run, because the data has reached version 2"},
      {"1; set a", "2; set a; set b; copy m table=a target=b since=2", ""},
      {"1; set a; set b", "2; set a; set b; copy m table=a target=b since=2", "give it a new table"},
      {"1; set a; set b; copy m table=a target=b since=2", "3; set a; set b; copy n table=a target=b since=3", ""},
      {"2; set a; rewrite m table=a since=2 dropped=3", "3 oldest=2; set a", "keep it until it has ended"},
      {"3; set a; rewrite m table=a since=2 dropped=3", "3; set a", "add oldest_version(3)"},
      {"3; set a; rewrite m table=a since=2 dropped=3", "3 oldest=3; set a", ""},
      {"3; set a; rewrite m table=a since=2 dropped=3", "4 oldest=3; set a; rewrite m table=a since=4 dropped=5", "another name"},
      {"3; set a; rewrite m table=a since=2 dropped=3", "4 oldest=3; set a; set m", "another name"},
      {"3; copy m table=a target=b since=2", "3; copy m table=a target=b since=2 dropped=3", "ends without a new version"},
      {"3; copy m table=a target=b since=2 dropped=3", "4; copy m table=a target=b since=2 dropped=4", "has ended in version 3"},
      {message + "field 1 a int32 optional default=3", message + "field 1 a int32 optional", "has changed the default"},
      {message + "field 9 a int32 optional extension", message + "field 9 a string optional extension", "has changed field 9"},
      {"2; rewrite m since=2 dropped=3 fallbacks=1", "2; rewrite m since=2 dropped=3", "lacks a function of or_else()"},
      {"2; hook on_version(2,a) version=2", "3", "an earlier backup would never get its changes"},
      {"2; hook on_version(2,a) version=2", "3 oldest=2", ""},
      {"2; hook on_version(2,a) version=2", "3 oldest=2; hook on_version(3,a) version=3", "would run again"},
      {message + "field 2 a string singular", message + "field 2 b string singular; field 3 a string singular", "has the values of a"},
      {message + "field 1 a enum singular; enum PAID 1 of=Plan", message + "field 1 a enum singular; enum ADMIN 1 of=Role", "to Role"},
      {message + "field 1 a enum singular; enum PAID 1 of=Plan", message + "field 1 a enum singular; enum PAID 1 of=Tariff", ""},
      {message + "field 1 a closed-enum optional; enum A 0; enum B 1", message + "field 1 a closed-enum optional; enum A 0", "is closed"},
      {"1; value v value=.google.protobuf.Timestamp; message .google.protobuf.Timestamp",
       "1; value v value=.google.protobuf.Duration; message .google.protobuf.Duration", "keep the message"},
      {"1; write W", "2", ".until(2)"},
      {"2; write W", "2; write W until=2", "is retired without a new version"},
      {"2; write W until=2", "3", "add oldest_version(2)"},
      {"2; write W until=2", "3 oldest=2", ""},
      {"2; write W until=2", "3; write W", "is retired since version 2"},
      {"1", "3 oldest=2", "first run the release of version 2"},
      {"1 oldest=2", "3 oldest=2", ""},
      {"2", "1", "run a later build"},
      {message + "field 1 a int32 optional oneof=x", "1; value v value=.N; message .N; field 1 b int32 optional oneof=y", ""},
      {message + "field 1 a int32 singular", message + "field 1 a sint32 singular", "field 1 of M from `int32 a` to `sint32 a`"},
      {message + "field 1 a int32 optional", message + "field 1 a int32 optional oneof=x", "in the oneof x"},
      {message + "field 1 a int32 required", message, "raise the service's version to 2"},
      {message, message + "field 1 a int32 required", "make it optional"},
      {message + "field 1 a int32 singular", message + "field 1 a int64 singular", "raise the service's version to 2"},
      {message + "field 1 a int32 singular", "2" + message.substr(1) + "field 1 a int64 singular", ""},
      {message + "field 1 a fixed32 singular", "2" + message.substr(1) + "field 1 a fixed64 singular", "has changed field 1"},
      {"2", "3; hook on_version(2) version=2", "the hook on_version(2) would never run"},
      {"2; hook on_version(2,a) version=2", "2; hook on_version(2,b) version=2", "give it the version 3"},
      {"2; hook on_version(2) version=2", "2; hook on_version(2,b) version=2", "has run as on_version(2), keep that name"},
      {message + "field 1 a bool singular; field 2 b bool singular", message + "field 2 a bool singular", "add `reserved 1;`"},
      {message + "field 1 a bool singular; field 2 b bool singular", message + "field 1 b bool singular", "the values of a"},
      {message + "field 1 a bool singular; field 2 b bool singular", message + "field 2 a bool singular; field 3 b bool singular",
       "the values of b"},
      {"2; hook on_version(2) version=2", "3; hook on_version(2) version=2; hook on_version(3) version=3", ""},
      {message + "field 1 a bool singular; field 2 b bool singular", message + "field 1 b bool singular; field 2 a bool singular",
       "the number 1, at which the data has the values of a"},
      {message + "field 1 a enum singular; enum X 1", message + "field 1 a enum singular; enum W 1; enum X 2",
       "has changed X in the field a"},
      {message + "field 1 a enum singular; enum X 1", message + "field 1 a enum singular; enum Y 1; enum Z 2", ""},
      {"1; set a key=enum:int32; enum X 1 place=key0", "1; set a key=enum:int32; enum X 2 place=key0", "X in the enum in its key"},
      {message + "field 1 a bool singular; message .N; field 1 b bool singular", "1; value v value=.N; message .N; field 1 b bool singular",
       "has changed the message M to N"},
      {message + "field 1 a bool singular; message .N; field 1 a bool singular", "1; value v value=.N; message .N; field 1 a bool singular",
       ""},
  };
  for (const Case& c : cases) {
    const std::string refusal = refusal_of(schema_from(c.stored), c.build);
    INFO(c.stored, " -> ", c.build, ": ", refusal);
    CHECK((c.refusal.empty() ? refusal.empty() : refusal.find(c.refusal) != std::string::npos));
  }
}

TEST_CASE("within a version, a build that has run stays acceptable") {
  const std::string narrow = "1; set a key=int8";
  const StoredSchema stored = after_builds({narrow, "1; set a key=int64; set b", narrow});
  CHECK_EQ(stored.find("a")->key, "int64");
  CHECK_NE(refusal_of(stored, "1; set a key=int16; set b"), "");
  CHECK_NE(refusal_of(after_builds({narrow, "1; set a key=int64; set b"}), "1; set a key=int64"), "");
  CHECK_NE(refusal_of(after_builds({"1", "1; write W"}), "1"), "");
}

TEST_CASE("a removed field may return only with its name and its type") {
  const std::string without = "1; value v value=.M; message .M";
  const StoredSchema stored = after_builds({without + "; field 1 a string singular", without});
  CHECK_EQ(refusal_of(stored, "2" + without.substr(1) + "; field 1 a string singular"), "");
  CHECK_NE(refusal_of(stored, without + "; field 1 b string singular"), "");
  CHECK_NE(refusal_of(stored, without + "; field 1 a bool singular"), "");
}

TEST_CASE("the number of a removed enum value is not used again, but a renamed value keeps its number") {
  const std::string field = "1; value v value=.M; message .M; field 1 a enum singular; enum NONE 0";
  CHECK_NE(refusal_of(after_builds({field + "; enum X 1", field}), field + "; enum Y 1"), "");
  const StoredSchema renamed = after_builds({field + "; enum X 1", field + "; enum Y 1", field + "; enum Z 1"});
  CHECK_NE(refusal_of(renamed, field + "; enum Z 1; enum X 2"), "");
}

TEST_CASE("a hook that the cluster has only planned does not count as started") {
  const StoredSchema planned = merge_schemas({"S"}, schema_from("3; hook on_version(3) version=3"), 2);
  const StoredSchema hot_fix = merge_schemas(planned, schema_from("3"), 3);
  CHECK_NE(refusal_of(hot_fix, "3; hook on_version(3) version=3"), "");
}

TEST_CASE("a schema of format 1 takes the hooks of the next build as they are, and knows its own builds") {
  const std::string build = "2; hook on_version(1) version=1";
  const StoredSchema old = merge_schemas(schema_from("2; set a", "1"), in_format(schema_from(build), SchemaFormat::first), 2);
  CHECK(to_text(old).find("hook") == std::string::npos);
  CHECK_EQ(refusal_of(old, build), "");

  const StoredSchema stored = merge_schemas(old, schema_from(build + "; set a"), 2);
  CHECK_EQ(refusal_of(stored, "3; set a; hook on_version(1) version=1"), "");
  CHECK_NE(refusal_of(stored, build + "; set a; hook on_version(2) version=2"), "");
}

TEST_CASE("a change that only clients notice is doubtful") {
  const std::string read = "1; read Get request=.M response=.N; message .M; message .N; ";
  const std::string before = read + "field 1 a enum singular; enum X 1";
  const auto doubts = [&before](const std::string& after) {
    CHECK_EQ(refusal_of(schema_from(before), after), "");
    std::string text;
    for (const BreakingChange& one : doubtful_changes(after_builds({before}), schema_from(after))) text += one.change;
    return text;
  };
  CHECK_EQ(doubts(before + "; enum Y 2; field 2 b bool singular"), "");
  CHECK(doubts("1").starts_with("the method Get is missing"));
  CHECK(doubts(read).ends_with("is removed"));
  CHECK(doubts(read + "field 1 a bool singular").ends_with("has another type"));
  CHECK(doubts(read + "field 1 b enum singular; enum X 1").ends_with("has another name in JSON"));
  CHECK(doubts(read + "field 1 a enum singular; enum X 2").ends_with("has renumbered the value X"));
}

TEST_CASE("tables that have shared a message may go different ways") {
  const std::string parted =
      "1; value a value=.M; value b value=.N; message .M; field 1 x bool singular; message .N; field 1 x bytes singular";
  const std::string shared = "1; value a value=.M; value b value=.M; message .M";
  const StoredSchema stored = after_builds({shared, parted, shared});
  CHECK(breaking_changes(stored, schema_from(parted)).empty());
  CHECK_NE(refusal_of(stored, shared + "; field 1 x bool singular"), "");
}

TEST_CASE("a drop of an unknown name is doubtful until it is merged") {
  const std::string after = "2; unknown w dropped=2";
  CHECK_EQ(doubtful_changes(schema_from("1"), schema_from(after)).size(), 1);
  CHECK(doubtful_changes(after_builds({"1", after}), schema_from(after)).empty());
}

TEST_CASE("a field gets another number only if the build reserves the old one, wherever its message is stored") {
  for (const std::string place : {"table t value=.M", "write W request=.M", "outbox o value=.M", "outbox o response=.M",
                                  "value v value=.Outer; message .Outer; field 1 inner .M repeated"}) {
    const std::string without = "1; " + place + "; message .M";
    const std::string before = without + "; field 2 credit int64 singular";
    const std::string after = without + "; field 3 credit int64 singular";
    // A release without the field does not hide the move.
    for (const StoredSchema& stored : {after_builds({before}), after_builds({before, without})}) {
      CAPTURE(to_text(stored));
      CHECK(refusal_of(stored, after).contains("has moved the field credit of M from number 2 to 3"));
      StoredSchema build = schema_from(after);
      CHECK(check_fit(stored, build, SchemaAge::any).has_value());
      build.reserved[".M"] = {{1, 2}};
      CHECK_FALSE(check_fit(stored, build).has_value());
      build.reserved[".M"] = {{1, 3}};
      CHECK(check_fit(stored, build).has_value());
      // Once the cluster has accepted the move, later builds need not repeat the reservation.
      CHECK_EQ(refusal_of(merge_schemas(stored, build, 1), "2" + after.substr(1)), "");
      CHECK(refusal_of(merge_schemas(stored, build, 1), "2" + before.substr(1)).contains("credit of M from number 3 to 2"));
    }
  }
}

TEST_CASE("a schema of format 1 refuses a moved field whose old number another field takes") {
  const std::string message = "1; table t value=.M; message .M";
  const StoredSchema stored = schema_from(message + "; field 2 credit int64 singular", "1");
  CHECK(refusal_of(stored, message + "; field 2 debt int64 singular; field 3 credit int64 singular").contains("has moved the field"));
}

TEST_CASE("a damaged schema is refused") {
  const std::string start = "lockstep-schema 1\nservice S version=1\n";
  for (const char* const rest : {"", "set a\nset a\nend", "set a colour=red\nend", "field 1 a bool singular\nend", "value a value=.M\nend",
                                 "<<<<<<< HEAD\nend", "set a since=x\nend", "end\nset a"}) {
    CAPTURE(rest);
    CHECK_FALSE(parse_schema(start + rest).has_value());
  }
  CHECK(parse_schema("# a comment\n\n" + start + "\tset  a # another\nend").has_value());
}

TEST_CASE("the fields of a build that has served without its schema keep their meaning") {
  const std::string message = "; table t value=.M; message .M; field 1 id int32 singular";
  const std::string added = "2" + message + "; field 2 inner .N optional; message .N; field 1 state enum singular; enum HOLD 1";
  const StoredSchema stored = with_fields_of(after_builds({"1" + message}), schema_from(added));
  REQUIRE(parse_schema(to_text(stored)).has_value());
  CHECK_EQ(to_text(with_fields_of(stored, schema_from(added))), to_text(stored));
  CHECK_EQ(refusal_of(stored, "1" + message), "");
  CHECK_EQ(refusal_of(stored, added), "");
  CHECK_NE(refusal_of(stored, "2" + message + "; field 2 other .N optional; message .N"), "");
  CHECK_NE(refusal_of(stored, added.substr(0, added.size() - 1) + "2"), "");
}

TEST_CASE("a new table inherits the removed fields of another table with its message") {
  const std::string kept = "; field 1 id int32 singular";
  const StoredSchema stored =
      after_builds({"1; table a value=.M; message .M" + kept + "; field 5 secret string singular", "1; table a value=.M; message .M" + kept,
                    "2; table a value=.N dropped=2; table b value=.N; message .N" + kept});
  CHECK_NE(refusal_of(stored, "3 oldest=2; table b value=.N; message .N" + kept + "; field 5 nickname string singular"), "");
}

TEST_CASE("a number that needs a wider field than the stored one is refused while an upgrade is pending") {
  const StoredSchema stored =
      schema_from("1; table t value=.M; write W request=.M; message .M; field 1 a int32 singular; field 2 b uint32 packed");
  const RowCheck check(stored, {"t"}, true);
  CHECK_EQ(check.fault_in(0, "\x08\xff\xff\xff\xff\x07\x12\x05\xff\xff\xff\xff\x0f"), "");
  CHECK_EQ(check.fault_in(0, "\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"), "");  // -1
  CHECK(check.fault_in_request("W", "\x08\x80\x80\x80\x80\x08").starts_with("its field a needs more than"));
  CHECK(check.fault_in(0, "\x12\x06\x01\x80\x80\x80\x80\x10").starts_with("its field b needs more than"));
  CHECK_EQ(RowCheck(stored, {"t"}).fault_in(0, "\x08\x80\x80\x80\x80\x08"), "");
}

TEST_CASE("a later build may lack a table only after the cluster has rolled back from the build that added it") {
  const StoredSchema added = after_builds({"1; set a", "1; set a; set b"});
  CHECK(refusal_of(added, "2; set a").find("\"b\" is missing") != std::string::npos);
  CHECK(check_fit(added, schema_from("2; set a"), SchemaAge::any).has_value());

  const StoredSchema left = after_builds({"1; set a", "1; set a; set b", "1; set a", "2; set a"});
  CHECK_EQ(refusal_of(left, "3; set a; set b"), "");
  CHECK_NE(refusal_of(left, "3; set a; table b"), "");
  CHECK_NE(refusal_of(after_builds({"1; set a", "1; set a; set b", "1; set a", "2; set a; set b"}), "3; set a"), "");
}

}  // namespace service
