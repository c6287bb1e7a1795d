#include "core/etcd/tracing/request_text.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "core/api/auth.pb.h"
#include "core/api/kv.pb.h"

namespace etcd {

namespace {

node::RequestSummary summary_of(std::string_view method, const google::protobuf::Message& request, const std::string& answer = {}) {
  const std::string bytes = request.SerializeAsString();
  return describe_request("/etcdserverpb.KV/" + std::string(method), bytes, bytes.size(), answer);
}

}  // namespace

TEST_CASE("requests have etcd's texts: keys, and sizes of values") {
  etcdserverpb::PutRequest put;
  put.set_key("fo%o\"");
  put.set_value("secret");
  put.set_prev_kv(true);
  CHECK(summary_of("Put", put).text == "key:\"fo%o\\\"\" value_size:6 prev_kv:true ");
  CHECK(summary_of("Put", put).count == 1);
  etcdserverpb::PutRequest named;
  named.set_key("zürich\xFF");
  CHECK(summary_of("Put", named).text.starts_with("key:\"zürich\\u00ff\""));

  etcdserverpb::RangeRequest range;
  range.set_key("a");
  range.set_range_end("z");
  range.set_limit(3);
  CHECK(summary_of("Range", range).text == "key:\"a\" range_end:\"z\" limit:3");
  CHECK(summary_of("Range", range).size == 8);
  CHECK(summary_of("Range", range).is_read_only);

  etcdserverpb::TxnRequest txn;
  etcdserverpb::Compare& compare = *txn.add_compare();
  compare.set_target(etcdserverpb::Compare::VALUE);
  compare.set_key("k");
  compare.set_value("secret");
  *txn.add_success()->mutable_request_put() = put;
  txn.add_success()->mutable_request_range()->set_key("k");
  txn.add_failure()->mutable_request_delete_range()->set_key("k");
  const node::RequestSummary failed = summary_of("Txn", txn);
  CHECK(
      failed.text ==
      "compare:<target:VALUE key:\"k\" value_size:6 > success:<request_put:<key:\"fo%o\\\"\" value_size:6 prev_kv:true > request_range:{key:\"k\"}> "
      "failure:<request_delete_range:{key:\"k\"}>");
  CHECK(failed.count == 1);
  CHECK(failed.size == 5);
  CHECK_FALSE(failed.is_read_only);
  etcdserverpb::TxnResponse succeeded;
  succeeded.set_succeeded(true);
  CHECK(summary_of("Txn", txn, succeeded.SerializeAsString()).count == 2);
}

TEST_CASE("a truncated put shows its key and the size of its value") {
  etcdserverpb::PutRequest put;
  put.set_key("key");
  put.set_value(std::string(100'000, 'x'));
  put.set_lease(7);
  const std::string bytes = put.SerializeAsString();
  const node::RequestSummary summary = describe_request("/etcdserverpb.KV/Put", std::string_view(bytes).substr(0, 1024), bytes.size(), {});
  CHECK(summary.text == "key:\"key\" value_size:100000 …");
  CHECK(summary.size == static_cast<std::int64_t>(bytes.size()));
  put.set_key(std::string(5000, 'k'));
  const std::string long_key = put.SerializeAsString();
  CHECK(describe_request("/etcdserverpb.KV/Put", std::string_view(long_key).substr(0, 1024), long_key.size(), {}).text == "…");
}

TEST_CASE("requests to other services may have passwords in them, and show nothing") {
  etcdserverpb::AuthUserAddRequest request;
  request.set_name("root");
  request.set_password("secret");
  const std::string bytes = request.SerializeAsString();
  const node::RequestSummary summary = describe_request("/etcdserverpb.Auth/UserAdd", bytes, bytes.size(), {});
  CHECK(summary.text.empty());
  CHECK(summary.count == -1);
}

TEST_CASE("durations and times have Go's form") {
  struct Case {
    std::int64_t nanoseconds;
    std::string_view text;
  };
  constexpr Case cases[] = {{0, "0s"},
                            {1, "1ns"},
                            {181'592, "181.592us"},
                            {4'457'245, "4.457245ms"},
                            {300'000'000, "300ms"},
                            {1'050'000'000, "1.05s"},
                            {90'500'000'000, "1m30.5s"},
                            {3'600'000'000'000, "1h0m0s"},
                            {-2'000'000, "-2ms"}};
  for (const Case& c : cases) CHECK(duration_text(base::Duration(c.nanoseconds)) == c.text);
  CHECK(node::wall_time_text(base::WallTime{1'136'214'245'000'001'999}) == "2006-01-02T15:04:05.000001Z");
}

}  // namespace etcd
