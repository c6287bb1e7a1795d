// What a JSON text stores, or why it is refused. property_tests/external/json compares generated texts with another implementation.
#include "core/node/gateway/standard_json_reader.h"

#include <initializer_list>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <google/protobuf/text_format.h>

#include "core/node/gateway/standard_json.h"
#include "core/node/json_fields_test.pb.h"
#include "core/node/standard_json_test.pb.h"

namespace node {
namespace {

struct JsonCase {
  std::string_view json;
  std::string_view result;  // the message in protobuf's text format, or a part of the error
};

template <typename Message>
void check_stored(std::initializer_list<JsonCase> cases) {
  for (const JsonCase& c : cases) {
    CAPTURE(c.json);
    Message expected;
    REQUIRE(google::protobuf::TextFormat::ParseFromString(std::string(c.result), &expected));
    const base::Result<std::string> bytes = from_standard_json(*Message::descriptor(), c.json);
    REQUIRE_MESSAGE(bytes.has_value(), bytes.error().detail);
    CHECK(*bytes == expected.SerializeAsString());
    CHECK(to_standard_json(*Message::descriptor(), *bytes).has_value());
  }
}

template <typename Message>
void check_refused(std::initializer_list<JsonCase> cases) {
  for (const JsonCase& c : cases) {
    CAPTURE(c.json);
    const base::Result<std::string> bytes = from_standard_json(*Message::descriptor(), c.json);
    REQUIRE_FALSE(bytes.has_value());
    CHECK_MESSAGE(bytes.error().detail.find(c.result) != std::string::npos, bytes.error().detail);
  }
}

TEST_CASE("JSON stores each kind of field in its ordinary spellings") {
  check_stored<json_test::Fields>({
      {"\xEF\xBB\xBF{\"user_name\": \"a\"}\r\n", "user_name: 'a'"},
      {R"({"userName":"\u00df\ud83d\ude00\\\/\n","@kind":"k","part":null})", R"(user_name: 'ß😀\\/\n' kind: 'k')"},
      {R"({"count":600.0,"cents":"-9223372036854775808","port":"1e3","serial":18446744073709551615})",
       "count: 600 cents: -9223372036854775808 port: 1000 serial: 18446744073709551615"},
      {R"({"offset":-2,"longOffset":-3,"crc":4,"hash":5,"delta":-6,"longDelta":-7})",
       "offset: -2 long_offset: -3 crc: 4 hash: 5 delta: -6 long_delta: -7"},
      {R"({"ratio":3.4028235e38,"weight":-0,"weights":["-Infinity","1.5",-0.0,1e-400]})",
       "ratio: 3.40282346e38 weights: [-inf, 1.5, -0.0, 0]"},
      {R"({"blobs":["+/8=","-_8"],"history":["ACTIVE",2,"2",-1,77],"limit":0})",
       R"(blobs: ['\xfb\xff', '\xfb\xff'] history: [OPEN, CLOSED, CLOSED, BROKEN, 77] limit: 0)"},
      {R"({"cards":{"-1":{"month":3}},"votes":{"true":1}})", "cards {key: -1 value {month: 3}} votes {key: true value: 1}"},
      {R"({"iban":null,"none":null,"extra":null,"values":[null]})", "none: NULL_VALUE extra {null_value: 0} values {null_value: 0}"},
      {R"({"created":"1969-12-31 18:59:59.5-05:00","ttl":"-0.5s"})", "created {seconds: -1 nanos: 500000000} ttl {nanos: -500000000}"},
      {R"({"created":"1970-01-01T05:45:00+0545","dates":{"a":"1970-01-01 00:00:00-01"}})",
       "created {} dates {key: 'a' value {seconds: 3600}}"},
      {R"({"mask":"userName,part.sizeXY","maybeCents":"0"})", "mask {paths: ['user_name', 'part.size_x_y']} maybe_cents {}"},
      {R"({"detail":{"month":3,"@type":"shop.example/json_test.Card"}})",
       R"(detail {type_url: 'shop.example/json_test.Card' value: '\x10\3'})"},
  });
}

TEST_CASE("JSON accepts the spellings that scripts and templates produce") {
  check_stored<json_test::Fields>({
      {R"({"isActive":"true","count":"+01","mask":"user_name"})", "is_active: true count: 1 mask {paths: 'user_name'}"},
      {R"({"count":1,"count":2,"user_name":"a","userName":"b","user_name":"a"})", "count: 2 user_name: 'a'"},
      {R"({"created":"1970-01-01T00:00:00.1234567899Z","mask":""})", "created {nanos: 123456789} mask {}"},
  });
}

TEST_CASE("text that is not JSON is refused with the remedy") {
  check_refused<json_test::Fields>({
      {R"({userName:"a"})", "line 1, column 2: expected a name in double quotes, but found userName"},
      {R"({'userName':"a"})", "use straight double quotes"},
      {R"({"userName":'a'})", "use straight double quotes"},
      {"{\"userName\":\u201Ca\u201D}", "use straight double quotes"},
      {R"({"userName":"it\'s"})", R"(userName: the escape \' stands for no character)"},
      {"{\"userName\":\"a\nb\"}", "column 13: this string has a line break"},
      {R"({"numbers":[1, 2, ]})", "column 19: a comma precedes this bracket; remove the comma"},
      {R"({"count":1,})", "remove the comma"},
      {R"({"weight":1.})", "expected a value like"},
      {R"({"weight":-.5})", "expected a value like"},
      {R"({"isActive":True})", "expected a value like"},
      {"```json\n{}\n```", "remove the Markdown code fence"},
      {"{} // none", "JSON has no comments"},
      {std::string_view("{\0}\0", 4), "it may be UTF-16"},
  });
}

TEST_CASE("JSON outside protobuf's mapping is refused with the form that the field has") {
  check_refused<json_test::Fields>({
      {R"({"tagNames":"a"})", R"(tagNames: expected a list in square brackets, but found "a")"},
      {R"({"wallet":{"month":1}})", "wallet: expected a list in square brackets"},
      {R"({"list":{"values":[1]}})", "list: expected a list in square brackets"},
      {R"({"isActive":"Yes"})", "isActive: expected true or false"},
      {R"({"weight":"0x10"})", "weight: expected a number"},
      {R"({"created":{"seconds":5}})", R"(is not a date like "2030-01-31T12:00:00Z")"},
      {R"({"ttl":{"seconds":5}})", R"(is not a duration in seconds, like "1.5s")"},
      {R"({"ttl":"3 s"})", "is not a duration"},
      {R"({"note":{"value":"a"}})", "note: expected the value itself, without an object around it"},
      {R"({"part":{},"part":{}})", "part: the field appears twice"},
      {R"({"mask":{"paths":["a"]}})", R"(mask: expected whole paths like "user.displayName,photo")"},
      {R"x({"mask":"a(b,c)"})x", "mask: expected whole paths"},
      {R"({"mask":"a,,b"})", "mask: expected whole paths"},
      {R"({"mask":"UserName"})", "mask: expected whole paths"},
      {R"({"mask":"part.URLPath"})", "mask: expected whole paths"},
      {R"({"mask":"labels[\"aB\"]"})", "mask: expected whole paths"},
  });
}

TEST_CASE("JSON that cannot be stored as it is written is refused, with the field's name") {
  check_refused<json_test::Fields>({
      {R"({"numbers":[1,null,3]})", "numbers[1]: null is not a value"},
      {R"({"tagNames":[["a","b"],["c"]]})", R"(tagNames[0]: expected a string, but found ["a","b"])"},
      {R"({"part":{"userName":"C:\Users"}})", R"(part.userName: the escape \U stands for no character)"},
      {R"({"userName":"C:\videos"})", R"(the escape \v)"},
      {R"({"userName":"\ud800"})", R"(the escape \ud800)"},
      {"{\"userName\":\"Stra\xdf\"}", "is not UTF-8"},
      {R"({"labels":{"a":null}})", R"(labels["a"]: null is not a value)"},
      {R"({"cards":{"1":{},"01":{"month":1}}})", R"(cards["01"]: the key appears twice)"},
      {R"({"tagNames":["a"],"tag_names":["b"]})", R"(tag_names: the field appears twice, first as "tagNames")"},
      {R"({"part":{"count":1},"part":{"port":2}})", "part: the field appears twice"},
      {R"({"none":9})", "none: expected a value of google.protobuf.NullValue"},
      {R"({"count":1,"count":null})", "count: the field appears twice"},
      {R"({"iban":"a","card":{}})", R"(card: "iban" is in the same oneof)"},
      {R"({"cents":9007199254740993.0})", "cents: expected an integer"},
      {R"({"count":1.0000000000000000001})", "count: expected an integer"},
      {R"({"port":-1})", "port: expected an integer from 0 to 4294967295, but found -1"},
      {R"({"count":010})", "line 1, column 10: expected a value"},
      {R"({"ratio":1e39})", "ratio: expected a number in the range of a float"},
      {R"({"extra":1e400})", "extra: expected a number"},
      {R"({"state":"open"})", "state: expected a value of json_test.State"},
      {R"({"blob":"a b"})", "blob: expected base64"},
      {R"({"mask":"a(b,c"})", "mask: expected whole paths"},
      {R"x({"mask":"a),b"})x", "mask: expected whole paths"},
      {R"({"mask":"labels[\"a]"})", "mask: expected whole paths"},
      {R"({"mask":"a_.b"})", "mask: expected whole paths"},
      {R"({"wallet":[{},{"mnth":1}]})", R"(wallet[1]: json_test.Card has no field "mnth")"},
      {R"({"detail":{"month":3}})", R"(detail: expected an object with "@type")"},
      {R"({"detail":{"@type":"type.googleapis.com/no.Such"}})", "no.Such"},
      {R"({"detail":{"@type":"/google.protobuf.Duration","value":"1s","unit":"m"}})", R"(only the members "@type" and "value")"},
      {"{\n\"count\":1\n\"port\":2}", "line 3, column 1: expected `,` or `}`"},
      {std::string_view("{}\0x", 4), "expected the end of the text"},
      {"\xFF\xFE{", "it is UTF-16"},
  });
  check_refused<json_test::Old>({
      {R"({"size":9})", "size: expected a value of json_test.Old.Size"},
      {R"({"lists":{"sizeByName":{"a":9}}})", R"(lists.sizeByName["a"]: expected a value)"},
      {R"({"named":{"name":null}})", R"(named: the required field "name" is missing)"},
  });
}

TEST_CASE("a time that JSON could not print again, or that has several meanings, is refused") {
  check_refused<json_test::Fields>({
      {R"({"created":"9999-12-31T23:59:59-05:00"})", R"(created: "9999-12-31T23:59:59-05:00" is outside the years 1 to 9999)"},
      {R"({"created":"0001-01-01T00:00:00+01:00"})", "is outside the years"},
      {R"({"created":{"seconds":1800000000000}})", "is not a date"},
      {R"({"created":"27-03-01T12:00:00Z"})", "is not a date"},
      {R"({"created":"2027-02-29T12:00:00Z"})", "is not a date"},
      {R"({"created":1803902400})", "is not a date"},
      {R"({"created":"2027-03-01 12:00:00"})", "has no time zone"},
      {R"({"ttl":"0.30000000000000004s"})", "more precise than a nanosecond"},
      {R"({"ttl":" -3.5s"})", "is not a duration"},
      {R"({"ttl":""})", "is not a duration"},
      {R"({"ttl":"315576000001s"})", "longer than 10 000 years"},
  });
}

TEST_CASE("whatever depth JSON accepts, it can print") {
  std::string json = "{}";
  int accepted = 0;
  for (int depth = 1; depth <= 110; ++depth) {
    json.insert(0, R"({"part":)").push_back('}');
    const base::Result<std::string> bytes = from_standard_json(*json_test::Fields::descriptor(), json);
    if (!bytes) continue;
    CHECK_EQ(++accepted, depth);
    CHECK(to_standard_json(*json_test::Fields::descriptor(), *bytes).has_value());
  }
  CHECK_GE(accepted, 64);
  CHECK_LE(accepted, 100);
}

TEST_CASE("the value of an Any keeps the bytes on which stored fingerprints depend") {
  check_stored<json_test::Fields>({
      {R"({"detail":{"@type":"/json_test.Card","digits":[1,2],"month":0,"holder":""}})",
       R"(detail {type_url: '/json_test.Card' value: '\x20\1\x20\2\x10\0\n\0'})"},
      {R"({"detail":{"@type":"/google.protobuf.Duration","value":"1s"}})",
       R"(detail {type_url: '/google.protobuf.Duration' value: '\x08\1\x10\0'})"},
  });
}

}  // namespace
}  // namespace node
