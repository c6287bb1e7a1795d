#include "core/node/gateway/standard_json.h"

#include <array>
#include <cstddef>
#include <limits>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include "core/api/kv.pb.h"
#include "core/api/nesting.h"
#include "core/node/gateway/json_writer.h"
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
  // As for a parser, the second occurrence of the field counts.
  CHECK(has_text(printed_with("google.protobuf.Option", option_with(nested_any(2)) + option_with(nested_any(100))), kTooDeep));
  CHECK_EQ(printed_with("google.protobuf.Option", option_with(nested_any(100)) + option_with(nested_any(2))),
           printed_with("google.protobuf.Option", option_with(nested_any(2))));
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

TEST_CASE("a group or an extension of proto2 is printed under its own name") {
  json_test::Old old;
  old.mutable_part()->set_size(3);  // It has the same field number as `number`.
  old.SetExtension(json_test::extra, 4);
  const std::string json = R"({"part":{"size":3},"[json_test.extra]":4})";
  CHECK_EQ(printed(*old.GetDescriptor(), old.SerializeAsString()), json);
  CHECK_EQ(printed_again<json_test::Old>(json), json);
}

// Each has one entry in a map, because a parser does not keep their order.
const std::array<std::string_view, 5> kMixedFields = {
    R"({"userName":"a<b>\u2028\u00e9","count":-1,"numbers":["1","2"],"part":{"cents":"5"},"iban":"x","ratio":0.1,"weight":1e300})",
    R"({"numbers":["3"],"part":{"port":7,"tagNames":["t"]},"card":{"holder":"h","digits":[1]},"created":"1969-12-31T23:59:59.000001Z"})",
    R"({"userName":"b","card":{"month":3},"history":["OPEN",9],"ttl":"-0.5s","mask":"a.bC","extra":{"k":[null,true,{}]}})",
    R"({"cards":{"-3":{}},"votes":{"false":0},"blob":"AQID","note":"","offset":-2,"delta":-3,"hash":"4","none":null})",
    R"({"detail":{"@type":"type.googleapis.com/json_test.Card","month":1},"weights":["NaN","-Infinity",-0.0],"limit":0})"};

std::string mixed_fields(std::size_t index) { return from_standard_json(*json_test::Fields::descriptor(), kMixedFields.at(index)).value(); }

TEST_CASE("concatenated messages are printed as a parser merges them") {
  for (std::size_t first = 0; first < kMixedFields.size(); ++first) {
    for (std::size_t second = 0; second < kMixedFields.size(); ++second) {
      const std::string bytes = mixed_fields(first) + mixed_fields(second);
      json_test::Fields merged;
      REQUIRE(merged.ParseFromString(bytes));
      const std::string json = printed(*merged.GetDescriptor(), bytes);
      CHECK(json.starts_with('{'));
      CHECK_EQ(json, printed(*merged.GetDescriptor(), merged.SerializeAsString()));
      CHECK_EQ(printed_again<json_test::Fields>(json), json);
    }
  }
}

TEST_CASE("of two entries with one key, the last counts") {
  const auto labels = [](std::string_view json) { return from_standard_json(*pb::Struct::descriptor(), json).value(); };
  CHECK_EQ(printed(*pb::Struct::descriptor(), labels(R"({"a":1,"b":2})") + labels(R"({"a":3})")), R"({"b":2,"a":3})");
}

TEST_CASE("a number that a closed enum lacks is an unknown field") {
  CHECK_EQ(printed(*json_test::Old::descriptor(), "\x20\x02\x20\x07"), R"({"size":"LARGE"})");
  CHECK_EQ(printed(*json_test::Lists::descriptor(), "\x0A\x02\x07\x02\x08\x07\x1A\x05\x0A\x01k\x10\x07"),
           R"({"sizes":["LARGE"],"packed":[],"sizeByName":{}})");
}

TEST_CASE("nested messages may have any order, but not each of them several parts") {
  const auto nested = [](std::string_view before) {
    pb::Value text;
    text.set_string_value(std::string(100'000, 'x'));
    std::string value = text.SerializeAsString();
    for (int depth = 0; depth < 40; ++depth) {
      std::string list;
      base::wire::append_message(list, pb::ListValue::kValuesFieldNumber, value);
      base::wire::append_message(value = before, pb::Value::kListValueFieldNumber, list);
    }
    return printed(*pb::Value::descriptor(), value);
  };
  CHECK_EQ(nested("\x20\x01"), nested(""));
  CHECK_EQ(nested({"\x32\x00", 2}), "it has too many nested messages that are encoded in several parts");
}

TEST_CASE("nothing is printed that would be read back as another value") {
  const auto mask = [](const std::string& path) {
    pb::FieldMask made;
    made.add_paths(path);
    return printed(*made.GetDescriptor(), made.SerializeAsString());
  };
  CHECK_EQ(mask("address_line_1"), R"("addressLine_1")");
  for (const char* const path : {"userName", "a,b", "_a", "a__b", R"(labels["a_b"])"}) CHECK(mask(path).starts_with("it has a path"));

  pb::Value value;
  value.set_number_value(std::numeric_limits<double>::quiet_NaN());
  CHECK_EQ(printed(*value.GetDescriptor(), value.SerializeAsString()), "its field number_value is not a finite number");
  CHECK_EQ(printed(*pb::FloatValue::descriptor(), "\x0D\xFD\x43\xAE\x15"), "7.03853069e-26");
  CHECK(printed(*json_test::Old::descriptor(), "\x13\x08\x03\x4C").starts_with("it is malformed"));
}

TEST_CASE("the standard style is written and measured alike, however its JSON is cut") {
  std::string bytes;
  for (std::size_t i = 0; i < kMixedFields.size(); ++i) bytes += mixed_fields(i);
  const std::string whole = printed(*json_test::Fields::descriptor(), bytes);
  JsonTypes types;
  for (std::size_t size = 1; size < 40; ++size) {
    JsonWriter writer(types, *json_test::Fields::descriptor(), bytes);
    std::string json;
    writer.write(json, 10 * size);
    std::size_t measured = json.size();
    for (JsonWriter measurer = writer; !measurer.is_done();) measured += measurer.measure(size);
    while (!writer.is_done()) writer.write(json, size);
    CHECK_EQ(json, whole);
    CHECK_EQ(measured, whole.size());
  }
}

TEST_CASE("damaged bytes give well-formed JSON, or an error") {
  for (std::size_t i = 0; i < kMixedFields.size(); ++i) {
    const std::string whole = mixed_fields(i);
    for (std::size_t at = 0; at < whole.size(); ++at) {
      for (const char byte : {'\0', '\x0B', '\x12', '\x7F', '\xFF'}) {
        const auto json = to_standard_json(*json_test::Fields::descriptor(), whole.substr(0, at) + byte + whole.substr(at + 1));
        CHECK((json ? JsonTree::parse(*json).has_value() : json.error().detail.starts_with("it")));
      }
    }
  }
}

}  // namespace
}  // namespace node
