#include "core/node/discovery/register.h"

#include <doctest/doctest.h>

namespace node {

namespace {

etcdserverpb::RangeResponse listing(const std::vector<RegisteredMember>& members) {
  etcdserverpb::RangeResponse response;
  for (const RegisteredMember& one : members) {
    mvccpb::KeyValue& kv = *response.add_kvs();
    kv.set_key(one.key);
    kv.set_value(one.text);
    kv.set_create_revision(one.create_revision);
  }
  return response;
}

std::string failure_of(const std::vector<RegisteredMember>& members) {
  const base::Result<std::vector<InitialMember>> cluster = cluster_of(members, members.size());
  return cluster ? "" : cluster.error().detail;
}

}  // namespace

TEST_CASE("keys of a register are those of etcd") {
  CHECK_EQ(register_size_key("t1"), "/_etcd/registry/t1/_config/size");
  CHECK_EQ(register_member_key("t1", base::MemberId(0xab)), "/_etcd/registry/t1/members/ab");
  CHECK_EQ(register_members_key("https://discovery.example/x/./y/../t1/"), "/_etcd/registry/https:/discovery.example/x/t1/members");
}

TEST_CASE("the size of a register is a number above 0") {
  CHECK_EQ(parse_register_size("3"), 3);
  CHECK_EQ(parse_register_size("+3"), 3);
  for (const std::string_view bad : {"", "0", "-1", "3 ", "three", "0x3", "99999999999999999999"}) {
    CAPTURE(bad);
    CHECK_FALSE(parse_register_size(bad));
  }
}

TEST_CASE("the members that registered first form the cluster, whatever their keys are") {
  const std::vector<RegisteredMember> members = registered_members(
      listing({{"a", "m3=http://c:1", 9}, {"b", "m1=http://a:1,m1=http://a:2", 4}, {"c", " m2=http://b:1\n", 7}, {"d", "note", 1}}));
  REQUIRE_EQ(members.size(), 3);
  const base::Result<std::vector<InitialMember>> cluster = cluster_of(members, 2);
  REQUIRE(cluster);
  CHECK_EQ(cluster->at(0).name, "m1");
  CHECK_EQ(cluster->at(0).peer_urls, std::vector<std::string>{"http://a:1", "http://a:2"});
  CHECK_EQ(cluster->at(1).name, "m2");

  CHECK(is_register_full(members, 2, "a"));
  CHECK_FALSE(is_register_full(members, 2, "c"));
  CHECK_FALSE(is_register_full(members, 4, "new"));
  CHECK(is_register_full(members, 3, "new"));
}

TEST_CASE("members that make no cluster are refused") {
  CHECK_EQ(failure_of({{"a", "m1=http://a:1", 1}}), "");
  CHECK(failure_of({{"a", "m1=a:1", 1}}).starts_with("discovery: invalid peer URL"));
  CHECK(failure_of({{"a", "m1=http://a:1,m2=http://b:1", 1}}).starts_with("discovery: invalid peer URL"));
  CHECK(failure_of({{"a", "m1=http://a:1", 1}, {"b", "m1=http://b:1", 2}}).starts_with("discovery: two members have registered"));
  CHECK(failure_of({{"a", "m1=http://a:1", 1}, {"b", "m2=http://a:1", 2}}).starts_with("discovery cluster has duplicate url"));
}

}  // namespace node
