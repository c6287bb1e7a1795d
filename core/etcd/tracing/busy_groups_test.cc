#include "core/etcd/tracing/busy_groups.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>

#include "core/api/kv.pb.h"
#include "core/etcd/tracing/request_key.h"

namespace etcd {

using namespace std::chrono_literals;

TEST_CASE("one request in 32 is sampled, and a regular access pattern hides no group") {
  BusyGroups groups;
  int drawn[2] = {0, 0};
  for (int at = 0; at < 640'000; ++at) drawn[at % 2] += groups.draws() ? 1 : 0;
  CHECK(drawn[0] + drawn[1] > 19'000);
  CHECK(drawn[0] + drawn[1] < 21'000);
  CHECK(drawn[0] > 9'000);
  CHECK(drawn[1] > 9'000);
}

TEST_CASE("frequent groups are found among any number of others, in bounded memory") {
  BusyGroups groups;
  for (int at = 0; at < 30'000; ++at) {
    const bool is_often = at % 3 == 0;
    groups.add(is_often ? "/often/x/1" : "/once/" + std::to_string(at) + "/1", is_often, base::Instant(1s));
  }
  CHECK_EQ(groups.total().all, 30'000);
  CHECK_EQ(groups.total().writes, 10'000);
  const BusyGroups::Level& second = groups.levels()[1];
  CHECK_EQ(second.size(), BusyGroups::kGroupsMax);
  CHECK_EQ(second.at("/often/x/").all, 10'000);
  CHECK_EQ(second.at("/often/x/").writes, 10'000);
  for (const auto& [name, requests] : second) {
    if (name != "/often/x/") CHECK(requests.all <= 30'000 / BusyGroups::kGroupsMax + 1);
  }
}

TEST_CASE("counts halve each ten minutes until nothing is left") {
  BusyGroups groups;
  for (int at = 0; at < 8; ++at) groups.add("a/1", true, base::Instant(1min));
  groups.add("b/1", false, base::Instant(21min));
  CHECK_EQ(groups.total().all, 3);
  CHECK_EQ(groups.levels()[0].at("a/").all, 2);
  groups.add("b/1", false, base::Instant(24h));
  CHECK_EQ(groups.total().all, 1);
  CHECK_EQ(groups.levels()[0].count("a/"), 0);
}

TEST_CASE("a request is counted for its first key, even if it is truncated") {
  etcdserverpb::PutRequest put;
  put.set_key("k");
  put.set_value(std::string(5000, 'v'));
  std::optional<RequestKey> asked = request_key("/etcdserverpb.KV/Put", put.SerializeAsString().substr(0, 1024));
  REQUIRE(asked);
  CHECK_EQ(asked->name, "k");
  CHECK(asked->is_write);

  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_range()->set_key("read");
  asked = request_key("/etcdserverpb.KV/Txn", txn.SerializeAsString());
  REQUIRE(asked);
  CHECK_EQ(asked->name, "read");
  CHECK_FALSE(asked->is_write);
  *txn.add_success()->mutable_request_put() = put;
  txn.add_compare()->set_key("compared");
  asked = request_key("/etcdserverpb.KV/Txn", txn.SerializeAsString().substr(0, 1024));
  REQUIRE(asked);
  CHECK_EQ(asked->name, "compared");
  CHECK(asked->is_write);

  CHECK_FALSE(request_key("/etcdserverpb.KV/Compact", "\x08\x01"));
  CHECK_FALSE(request_key("/etcdserverpb.Auth/Authenticate", put.SerializeAsString()));
  CHECK_FALSE(request_key("/etcdserverpb.KV/Range", ""));
}

}  // namespace etcd
