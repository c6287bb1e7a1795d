#include "core/node/gateway/standard_json.h"

#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/stubs/common.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include "core/api/kv.pb.h"
#include "core/api/nesting.h"
#include "core/node/json_fields_test.pb.h"
#include "core/node/standard_json_test.pb.h"

namespace node {
namespace {

namespace pb = google::protobuf;
using lockstep::detail::kAnyDepthMax;

// These return JSON without its line end, or the error.
std::string printed(const pb::Descriptor& type, std::string_view bytes) {
  const base::Result<std::string> json = to_standard_json(type, bytes);
  return json ? json->substr(0, json->size() - 1) : json.error().detail;
}
template <typename Message>
std::string printed_again(std::string_view json) {
  const base::Result<std::string> bytes = from_standard_json(*Message::descriptor(), json);
  return bytes ? printed(*Message::descriptor(), *bytes) : bytes.error().detail;
}

std::string times(int count, std::string_view text) {
  std::string all;
  for (int i = 0; i < count; ++i) all += text;
  return all;
}

// An Any that holds an Any, `depth` times.
std::string nested_any(int depth) {
  pb::Any any;
  for (int i = 0; i < depth; ++i) {
    any.set_value(any.SerializeAsString());
    any.set_type_url("type.googleapis.com/google.protobuf.Any");
  }
  return any.SerializeAsString();
}

constexpr std::string_view kAnyKey = R"("@type":"type.googleapis.com/google.protobuf.Any")";
constexpr std::string_view kTooDeep = "it nests more than 100 messages, or more than 32 of the type Any";

bool has_text(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

TEST_CASE("the same malformed JSON always gets the same error message") {
  const std::string first = printed_again<etcdserverpb::RangeRequest>(R"({"limit":"many"})");
  CHECK(first.starts_with("the body is not a etcdserverpb.RangeRequest in JSON: "));
  CHECK(has_text(first, "limit"));
  for (int i = 0; i < 20; ++i) CHECK_EQ(printed_again<etcdserverpb::RangeRequest>(R"({"limit":"many"})"), first);
}

TEST_CASE("a well-known type is a whole request or response in its own form") {
  const auto check = []<typename Message>(const Message& /*type*/, std::string_view json) { CHECK_EQ(printed_again<Message>(json), json); };
  check(pb::StringValue(), R"("two \"words\" {")");
  check(pb::BytesValue(), R"("YSBi")");
  check(pb::BoolValue(), "false");
  check(pb::Int32Value(), "-5");
  check(pb::UInt64Value(), R"("18446744073709551615")");
  check(pb::DoubleValue(), "1.5");
  check(pb::Timestamp(), R"("2020-01-01T00:00:00Z")");
  check(pb::Duration(), R"("1.500s")");
  check(pb::FieldMask(), R"("a.bC,d")");
  check(pb::Value(), R"("a b")");
  check(pb::Value(), "null");
  check(pb::ListValue(), R"([1,"a b"])");
  check(pb::Struct(), R"({"a b":{"c":null}})");
  check(pb::Empty(), "{}");
  check(pb::Any(), R"({"@type":"type.googleapis.com/google.protobuf.StringValue","value":"a b"})");
  CHECK_EQ(printed(*pb::Value::descriptor(), ""), "null");
}

TEST_CASE("only blanks may follow the value") {
  CHECK_EQ(printed_again<pb::Empty>(" {} \r\n"), "{}");
  for (const char* const json : {"{} x", "{}{}", "{}]", "{},"}) CHECK(printed_again<pb::Empty>(json).starts_with("the body is not"));
  CHECK(printed_again<pb::StringValue>(R"("a" "b")").starts_with("the body is not"));
}

TEST_CASE("an unset field of proto2 is omitted, and one that is set to its default is not") {
  using Range = pb::DescriptorProto::ReservedRange;  // It has the two optional fields `start` and `end`.
  CHECK_EQ(printed_again<Range>("{}"), "{}");
  CHECK_EQ(printed_again<Range>(R"({"end":0})"), R"({"end":0})");
  const std::string packed = R"({"@type":"type.googleapis.com/google.protobuf.DescriptorProto.ReservedRange","end":0})";
  CHECK_EQ(printed_again<pb::Any>(packed), packed);
  CHECK_EQ(printed_again<pb::SourceCodeInfo>(R"({"location":[{}]})"),
           R"({"location":[{"path":[],"span":[],"leadingDetachedComments":[]}]})");
  CHECK(has_text(printed_again<etcdserverpb::RangeRequest>("{}"), R"("limit":"0")"));
}

TEST_CASE("map entries are printed in the order of the response's bytes") {
  std::string bytes;
  std::string expected;
  for (char key = 'a'; key <= 'z'; ++key) {
    pb::Struct entry;
    (*entry.mutable_fields())[{key}].set_bool_value(true);
    bytes += entry.SerializeAsString();
    expected += std::string(expected.empty() ? "{\"" : ",\"") + key + "\":true";
  }
  CHECK_EQ(printed(*pb::Struct::descriptor(), bytes), expected + "}");
}

TEST_CASE("Any nests equally deep in both directions") {
  const auto json = [](int depth) {
    const std::string innermost = R"({"@type":"type.googleapis.com/google.protobuf.BoolValue","value":true})";
    return times(depth - 1, "{" + std::string(kAnyKey) + R"(,"value":)") + innermost + times(depth - 1, "}");
  };
  CHECK_EQ(printed_again<pb::Any>(json(kAnyDepthMax)), json(kAnyDepthMax));
  for (const int depth : {kAnyDepthMax + 1, 200}) {
    CHECK(has_text(printed_again<pb::Any>(json(depth)), "the body is not a google.protobuf.Any in JSON: " + std::string(kTooDeep)));
    CHECK(has_text(printed(*pb::Any::descriptor(), nested_any(depth)), kTooDeep));
  }
}

TEST_CASE("the content of an Any is checked as the printer reads it") {
  const auto printed_with = [](const std::string& type, const std::string& value) {
    pb::Any any;
    any.set_type_url("type.googleapis.com/" + type);
    any.set_value(value);
    return printed(*pb::Any::descriptor(), any.SerializeAsString());
  };
  const auto option_with = [](const std::string& any) {
    pb::Option option;
    REQUIRE(option.mutable_value()->ParseFromString(any));
    return option.SerializeAsString();
  };
  // A parser would keep only the second occurrence of the field.
  CHECK(has_text(printed_with("google.protobuf.Option", option_with(nested_any(100)) + option_with(nested_any(2))), kTooDeep));
  CHECK(has_text(printed_with("google.protobuf.Any", nested_any(100) + "\x0a\x7f"), "the value of an Any is malformed"));
  CHECK(has_text(printed_with("no.Such", ""), "no.Such"));

  pb::DescriptorProto deep;
  pb::DescriptorProto* inner = &deep;
  for (int i = 0; i < 200; ++i) inner = inner->add_nested_type();
  CHECK(has_text(printed_with("google.protobuf.DescriptorProto", deep.SerializeAsString()), kTooDeep));
}

TEST_CASE("brackets nest to a limit, and the type of an Any may come last") {
  CHECK(has_text(printed_again<pb::Value>(times(100'000, "[") + times(100'000, "]")), "it nests more than 256 objects and lists"));
  CHECK(has_text(printed_again<pb::Value>(times(100, "[") + times(100, "]")), kTooDeep));
  const std::string brackets = '"' + times(1000, "[") + '"';
  CHECK_EQ(printed_again<pb::Value>(brackets), brackets);

  const std::string text = R"({"@type":"type.googleapis.com/google.protobuf.StringValue","value":")" + times(100'000, "x") + "\"}";
  CHECK_EQ(printed_again<pb::Any>(times(10, R"({"value":)") + text + times(10, "," + std::string(kAnyKey) + "}")),
           times(10, "{" + std::string(kAnyKey) + R"(,"value":)") + text + times(10, "}"));
}

TEST_CASE("a field without a JSON form is named, and is never printed in part") {
  const auto printed_as = [](const pb::Message& message) { return printed(*message.GetDescriptor(), message.SerializePartialAsString()); };
  json_test::Fields fields;
  fields.mutable_part()->mutable_created()->set_seconds(1'800'000'000'000);
  CHECK(printed_as(fields).starts_with("its field part.created has 1800000000000 seconds and 0 nanos, which is not a valid date"));
  fields.Clear();
  fields.mutable_ttl()->set_seconds(1);
  fields.mutable_ttl()->set_nanos(-1);
  CHECK(printed_as(fields).starts_with("its field ttl has 1 seconds and -1 nanos"));
  fields.Clear();
  fields.add_details()->set_type_url("type.googleapis.com/no.Such");
  CHECK_EQ(printed_as(fields), R"(its field details is an Any of the type "type.googleapis.com/no.Such", which this program lacks)");

  CHECK_EQ(printed(*json_test::Old::descriptor(), "\x1a\5Stra\xdf"), "its field street is not UTF-8");
  CHECK_EQ(printed(*json_test::Fields::descriptor(), "\n\5Stra\xdf"), "its field user_name is not UTF-8");
  CHECK_EQ(printed_as(json_test::Old::Named()), "it lacks a required field");
}

TEST_CASE("a group or an extension of proto2 is printed under its own name, or not at all") {
  json_test::Old old;
  old.mutable_part()->set_size(3);  // It has the same field number as `number`.
  old.SetExtension(json_test::extra, 4);
  const bool has_json = GOOGLE_PROTOBUF_VERSION >= 4022000;
  CHECK_EQ(printed(*old.GetDescriptor(), old.SerializeAsString()), has_json ? R"({"part":{"size":3},"[json_test.extra]":4})" : "{}");
}

}  // namespace
}  // namespace node
