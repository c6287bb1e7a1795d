// JSON in and out, as etcd 3.7.1 was seen to read and write it.
#include "core/node/gateway/json.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/short_text.h"
#include "core/base/proto_wire.h"
#include "core/etcd/gateway/gateway_routes.h"
#include "core/node/gateway/json_writer.h"
#include "core/node/parse.h"

namespace etcd {

namespace {

template <typename Message>
std::string read(std::string_view json) {
  const base::Result<std::string> bytes = node::from_json(*Message::descriptor(), node::first_json(json));
  if (!bytes) return "!" + bytes.error().detail;
  Message message;
  REQUIRE(message.ParseFromString(*bytes));
  return lockstep::detail::short_text(message);
}

}  // namespace

TEST_CASE("requests in JSON, good and bad") {
  struct Case {
    std::string_view json, message;
  };
  const Case cases[] = {
      {"", ""},
      {"  \n", ""},
      {"{}", ""},
      {R"({"key":"Zm9v"})", R"(key: "foo")"},
      {R"({"key":"Zm8"})", R"(key: "fo")"},
      {R"({"key":"_-8="})", R"(key: "\377\357")"},
      {R"({"key":"/+8="})", R"(key: "\377\357")"},
      {R"({"key":"Zm9v\n"})", R"(key: "foo")"},
      {R"({"key":"Zm9v\r\nYQ=\r\n="})", R"(key: "fooa")"},
      {R"({"key":"_-\n\n8"})", R"(key: "\377\357")"},
      {R"({"key":"YQ==\n"})", R"(!proto: (line 1:8): invalid value for bytes field key: "YQ==\n")"},
      {R"({"key":"Zm8\n"})", R"(!proto: (line 1:8): invalid value for bytes field key: "Zm8\n")"},
      {R"({"key":"Zm 9v"})", R"(!proto: (line 1:8): invalid value for bytes field key: "Zm 9v")"},
      {R"({"limit":"\u00317","revision":"3, 4"})", "limit: 17 revision: 3"},
      {R"({"limit":"1 "})", R"(!proto: (line 1:10): invalid value for int64 field limit: "1 ")"},
      {R"({"limit":"1x"})", R"(!proto: (line 1:10): invalid value for int64 field limit: "1x")"},
      {R"({"key":""})", ""},
      {R"({"key":null})", ""},
      {R"({"limit":"1e3"})", "limit: 1000"},
      {R"({"limit":1e3})", "limit: 1000"},
      {R"({"limit":5.0,"revision":"-7"})", "limit: 5 revision: -7"},
      {R"({"limit":"9223372036854775807","revision":-9223372036854775808})", "limit: 9223372036854775807 revision: -9223372036854775808"},
      {R"({"limit":9223372036854775808})", "!proto: (line 1:10): invalid value for int64 field limit: 9223372036854775808"},
      {R"({"limit":1.5})", "!proto: (line 1:10): invalid value for int64 field limit: 1.5"},
      {R"({"limit":" 1"})", "!proto: (line 1:10): invalid value for int64 field limit: \" 1\""},
      {R"({"limit":[1]})", "!proto: (line 1:10): invalid value for int64 field limit: ["},
      {R"({"keysOnly":true,"nosuch":1})", "keys_only: true"},
      {R"({"keys_only":"true"})", "!proto: (line 1:14): invalid value for bool field keysOnly: \"true\""},
      {R"({"key":"YQ==","key":"YQ=="})", "!proto: (line 1:15): duplicate field \"key\""},
      {R"({"keys_only":true,"keysOnly":true})", "!proto: (line 1:19): duplicate field \"keysOnly\""},
      {R"({"key":"!!"})", "!proto: (line 1:8): invalid value for bytes field key: \"!!\""},
      {R"({"sort_order":"UP","sort_target":"MOD"})", "sort_target: MOD"},
      {R"({"sort_order":2})", "sort_order: DESCEND"},
      {R"({"limit":"12e-1"})", "!proto: (line 1:10): invalid value for int64 field limit: \"12e-1\""},
      {R"({"limit":1200e-2,"revision":0.7e1})", "limit: 12 revision: 7"},
      {R"({"limit":9007199254740993.0,"revision":-0.0})", "limit: 9007199254740993"},
      {R"({"limit":1e999999999999})", "!proto: (line 1:10): invalid value for int64 field limit: 1e999999999999"},
      {R"({"limit":"01"})", "!proto: (line 1:10): invalid value for int64 field limit: \"01\""},
      {R"({"nosuch":{"a":[1,{"b":"]}"},"\\"]},"limit":7,"nosuch":null})", "limit: 7"},
      {R"({"key":null,"key":"YQ=="})", "!proto: (line 1:13): duplicate field \"key\""},
      {"{\n  \"nosuch\": 1,\n  \"\xC3\xA9\": 2, \"key\": 3}", "!proto: (line 3:18): invalid value for bytes field key: 3"},
      {R"({"\u006bey":"\u0059Q==","key":""})", "!proto: (line 1:25): duplicate field \"key\""},
      {R"({"key":"YWI_","range_end":"YWI/"})", R"(key: "ab?" range_end: "ab?")"},
      {R"({"key":"YWI_YWI/"})", "!proto: (line 1:8): invalid value for bytes field key: \"YWI_YWI/\""},
      {R"({"key":"YQ=="} trailing)", R"(key: "a")"},
      {R"({"key":"YQ=="}{"key":"Yg=="})", R"(key: "a")"},
      {"x", "!invalid character 'x' looking for beginning of value"},
      {"value=", "!invalid character 'v' looking for beginning of value"},
      {R"({"key":"YQ==")", "!unexpected EOF"},
      {R"({"key":"YQ==",})", "!invalid character '}' looking for beginning of object key string"},
      {R"({"key":"YQ==" "limit":1})", "!invalid character '\"' after object key:value pair"},
      {R"({"key" "YQ=="})", "!invalid character '\"' after object key"},
      {R"({"key":[1 2]})", "!invalid character '2' after array element"},
      {R"({"key":tru})", "!invalid character '}' in literal true (expecting 'e')"},
      {R"({"key":-})", "!invalid character '}' in numeric literal"},
      {R"({"key":1.})", "!invalid character '}' after decimal point in numeric literal"},
      {R"({"key":1e})", "!invalid character '}' in exponent of numeric literal"},
      {R"({"key":"\q"})", "!invalid character 'q' in string escape code"},
      {R"({"key":"\u00g0"})", "!invalid character 'g' in \\u hexadecimal character escape"},
      {"{\"key\":\"\x01\"}", "!invalid character '\\x01' in string literal"},
      {"{'key':1}", "!invalid character '\\'' looking for beginning of object key string"},
      {"\xEF\xBB\xBF{}", "!invalid character '\xC3\xAF' looking for beginning of value"},
      {"[]", "!proto: syntax error (line 1:1): unexpected token ["},
      {"\"a\"", "!proto: syntax error (line 1:1): unexpected token \"a\""},
  };
  for (const Case& c : cases) {
    CAPTURE(c.json);
    CHECK_EQ(read<etcdserverpb::RangeRequest>(c.json), c.message);
  }
}

TEST_CASE("messages within messages, and one of several") {
  CHECK_EQ(
      read<etcdserverpb::TxnRequest>(R"({"compare":[{"target":"MOD","key":"YQ==","mod_revision":"2","result":"EQUAL"}],
                                            "success":[{"request_put":{"key":"YQ=="}},{"requestRange":{"key":"Yg=="}}]})"),
      R"(compare { target: MOD key: "a" mod_revision: 2 } success { request_put { key: "a" } } success { request_range { key: "b" } })");
  CHECK_EQ(read<etcdserverpb::Compare>(R"({"mod_revision":"2","version":"3"})"),
           "!proto: (line 1:21): error parsing \"version\", oneof etcdserverpb.Compare.target_union is already set");
  CHECK_EQ(read<etcdserverpb::LeaseGrantRequest>(R"({"ID":"7","TTL":20})"), "TTL: 20 ID: 7");
  // JSON and gRPC have the same limit.
  std::string deep = "{}";
  for (int i = 0; i < node::kTxnDepthMax / 2; ++i) deep.insert(0, R"({"success":[{"request_txn":)").append("}]}");
  const base::Result<std::string> deepest = node::from_json(*etcdserverpb::TxnRequest::descriptor(), deep);
  etcdserverpb::TxnRequest parsed;
  REQUIRE(deepest);
  CHECK(node::parse(parsed, *deepest));
  deep.insert(0, R"({"success":[{"request_txn":)").append("}]}");
  CHECK_EQ(read<etcdserverpb::TxnRequest>(deep), "!proto: exceeded max recursion depth");
  CHECK(read<etcdserverpb::TxnRequest>(std::string(1'000'000, '[')).starts_with("!"));
}

TEST_CASE("text comes through whole, in any writing") {
  const std::string_view name = "<a&b> \"q\" \\ \b\f\n\r\t\x01 \xC3\xA9 \xE2\x80\xA8 \xF0\x9F\x98\x80";
  etcdserverpb::AuthUserAddRequest request;
  request.set_name(std::string(name));
  const std::string json = node::to_json(*request.descriptor(), request.SerializeAsString());
  CHECK_EQ(json, "{\"name\":\"<a&b> \\\"q\\\" \\\\ \\b\\f\\n\\r\\t\\u0001 \xC3\xA9 \xE2\x80\xA8 \xF0\x9F\x98\x80\"}");
  const auto name_in = [](std::string_view text) {
    const base::Result<std::string> bytes = node::from_json(*etcdserverpb::AuthUserAddRequest::descriptor(), text);
    etcdserverpb::AuthUserAddRequest read;
    if (bytes) REQUIRE(read.ParseFromString(*bytes));
    return bytes ? read.name() : "!" + bytes.error().detail;
  };
  CHECK_EQ(name_in(json), name);
  CHECK_EQ(name_in(R"({"name":"\u00e9\u2028\ud83d\ude00\/"})"), "\xC3\xA9\xE2\x80\xA8\xF0\x9F\x98\x80/");
  for (const std::string_view half : {R"({"name":"\ud83d"})", R"({"name":"\ude00\ud83d"})", R"({"name":"\ud83d\n12345"})"}) {
    CHECK_EQ(name_in(half), "!proto: syntax error (line 1:9): invalid escape code in string");
  }
  CHECK_EQ(name_in("{\"name\":\"\xC3\"}"), "!proto: syntax error (line 1:9): invalid UTF-8 in string");
}

TEST_CASE("answers are written without blanks, zeros and defaults") {
  etcdserverpb::RangeResponse response;
  response.mutable_header()->set_cluster_id(18446744073709551615U);
  mvccpb::KeyValue& kv = *response.add_kvs();
  kv.set_key("\xFF\xEF");
  kv.set_mod_revision(3);
  response.set_count(1);
  CHECK_EQ(node::to_json(*response.descriptor(), response.SerializeAsString()),
           R"({"header":{"cluster_id":"18446744073709551615"},"kvs":[{"key":"/+8=","mod_revision":"3"}],"count":"1"})");
  etcdserverpb::HashKVResponse hash;
  hash.set_hash(4294967295U);
  CHECK_EQ(node::to_json(*hash.descriptor(), hash.SerializeAsString()), R"({"hash":4294967295})");
  etcdserverpb::AlarmResponse alarms;
  alarms.add_alarms()->set_alarm(etcdserverpb::NOSPACE);
  alarms.add_alarms();
  CHECK_EQ(node::to_json(*alarms.descriptor(), alarms.SerializeAsString()), R"({"alarms":[{"alarm":"NOSPACE"},{}]})");
  CHECK_EQ(node::error_as_json(5, "no \"key\" \xFF"), "{\"code\":5,\"message\":\"no \\\"key\\\" \xEF\xBF\xBD\"}");
}

TEST_CASE("a response is written and measured alike, however its bytes and its JSON are cut") {
  etcdserverpb::AuthRoleGetResponse role;
  role.mutable_header();
  for (const char* const key : {"", "a", "ab", "abc", "a longer key than one piece"}) role.add_perm()->set_key(key);
  std::string users;
  for (const char* const name : {"", "a\xC3\xA9\xF0\x9F\x98\x80\xE2\x80\xA8\"", "Ren\xE9 \x80\x80\x80\x80\x80\xF0\x9F"})
    base::wire::append_message(users, 2, name);
  struct Case {
    const google::protobuf::Descriptor& type;
    std::string bytes, json;
  };
  const Case cases[] = {
      {*role.descriptor(), role.SerializeAsString(),
       R"({"header":{},"perm":[{},{"key":"YQ=="},{"key":"YWI="},{"key":"YWJj"},{"key":"YSBsb25nZXIga2V5IHRoYW4gb25lIHBpZWNl"}]})"},
      {*etcdserverpb::AuthUserListResponse::descriptor(), users,
       "{\"users\":[\"\",\"a\u00e9\U0001F600\u2028\\\"\",\"Ren\uFFFD \uFFFD\uFFFD\uFFFD\uFFFD\uFFFD\uFFFD\uFFFD\"]}"},
  };
  for (const Case& c : cases) {
    for (std::size_t size = 1; size < 40; ++size) {
      CAPTURE(size);
      std::vector<std::string> parts(1);
      for (std::size_t at = 0; at < c.bytes.size(); at += size / 3 + 1) parts.push_back(c.bytes.substr(at, size / 3 + 1));
      node::JsonTypes types(node::JsonStyle::etcd);
      node::JsonWriter writer(types, c.type, parts);
      std::string json;
      writer.write(json, size);
      std::size_t measured = json.size();
      for (node::JsonWriter measurer = writer; !measurer.is_done();) measured += measurer.measure(size);
      while (!writer.is_done()) writer.write(json, size);
      CHECK_EQ(json, c.json);
      CHECK_EQ(measured, json.size());
    }
  }
}

TEST_CASE("bytes that are no message still give well-formed JSON") {
  etcdserverpb::TxnResponse response;
  response.add_responses()->mutable_response_txn()->add_responses()->mutable_response_range()->add_kvs()->set_key("key");
  const std::string whole = response.SerializeAsString();
  for (std::size_t at = 0; at < whole.size(); ++at) {
    for (const char byte : {'\0', '\x09', '\x7F', '\xFF'}) {
      const std::string json = node::to_json(*response.descriptor(), whole.substr(0, at) + byte + whole.substr(at + 1));
      CHECK_EQ(node::first_json(json + "x"), json);
    }
  }
}

TEST_CASE("no response of the gateway has a field that the writer cannot write") {
  using google::protobuf::FieldDescriptor;
  std::vector<const google::protobuf::Descriptor*> types;
  for (const node::GatewayRoute& route : gateway_routes()) types.push_back(node::method_of(route).descriptor->output_type());
  for (std::size_t next = 0; next < types.size(); ++next) {
    for (int i = 0; i < types[next]->field_count(); ++i) {
      const FieldDescriptor& field = *types[next]->field(i);
      CAPTURE(field.full_name());
      CHECK_FALSE(field.is_packable());
      CHECK_NE(std::string(" int32 int64 uint32 uint64 bool enum string bytes message ").find(' ' + std::string(field.type_name()) + ' '),
               std::string::npos);
      if (field.message_type() != nullptr && std::count(types.begin(), types.end(), field.message_type()) == 0)
        types.push_back(field.message_type());
    }
  }
}

}  // namespace etcd
