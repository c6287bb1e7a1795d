#include "core/api/short_text.h"

#include <string>

#include <doctest/doctest.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>

namespace lockstep::detail {
namespace {

// Each expected text is the output of ShortDebugString() in protobuf 3.21.
void check_text(const google::protobuf::Message& message, const std::string& expected) { CHECK_EQ(short_text(message), expected); }

TEST_CASE("short text is one line without a marker or a trailing space, and can be parsed") {
  google::protobuf::Type type;
  check_text(type, "");
  type.set_name("a ");
  type.add_fields()->set_kind(google::protobuf::Field::TYPE_BOOL);
  type.add_fields()->set_number(-1);
  type.add_oneofs("x");
  type.add_oneofs("");
  type.mutable_source_context();
  check_text(type, R"(name: "a " fields { kind: TYPE_BOOL } fields { number: -1 } oneofs: "x" oneofs: "" source_context { })");

  google::protobuf::Type parsed;
  REQUIRE(google::protobuf::TextFormat::ParseFromString(short_text(type), &parsed));
  CHECK_EQ(parsed.SerializeAsString(), type.SerializeAsString());
}

TEST_CASE("short text escapes every byte that is not printable ASCII") {
  google::protobuf::StringValue text;
  text.set_value("z\xc3\xbcrich \"'\\\n\t\x7f");
  check_text(text, R"(value: "z\303\274rich \"\'\\\n\t\177")");
  google::protobuf::BytesValue bytes;
  bytes.set_value(std::string("\0\xff?", 3));
  check_text(bytes, R"(value: "\000\377?")");
}

TEST_CASE("short text sorts maps by key, and keeps the digits of floating-point numbers") {
  google::protobuf::Struct map;
  (*map.mutable_fields())["c"].set_number_value(1e100);
  (*map.mutable_fields())["a"].set_number_value(0.1);
  (*map.mutable_fields())["b"].set_number_value(1.0 / 3);
  check_text(map, R"(fields { key: "a" value { number_value: 0.1 } } fields { key: "b" value { number_value: 0.33333333333333331 } } )"
                  R"(fields { key: "c" value { number_value: 1e+100 } })");
}

TEST_CASE("short text expands Any") {
  google::protobuf::Any any;
  any.set_type_url("type.googleapis.com/google.protobuf.BoolValue");
  any.set_value("\x08\x01");
  check_text(any, "[type.googleapis.com/google.protobuf.BoolValue] { value: true }");
}

TEST_CASE("short text shows an Any that nests too deeply as bytes, which can be parsed") {
  google::protobuf::Any any;
  for (int i = 0; i < 1000; ++i) {
    any.set_value(any.SerializeAsString());
    any.set_type_url("type.googleapis.com/google.protobuf.Any");
  }
  const std::string text = short_text(any);
  CHECK(text.starts_with("type_url: "));
  google::protobuf::Any parsed;
  REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &parsed));
  CHECK(parsed.value() == any.value());
}

TEST_CASE("short text shows unknown fields and unknown enumerators by number") {
  google::protobuf::Field field;
  REQUIRE(field.ParseFromString("\x08\x63\x60\x07\x6a\x01\xff\x72\x02\x08\x01\x7d\x01\x02\x03\x04"));
  check_text(field, R"(kind: 99 12: 7 13: "\377" 14 { 1: 1 } 15: 0x04030201)");
}

}  // namespace
}  // namespace lockstep::detail
