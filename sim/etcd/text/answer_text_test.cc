#include "sim/etcd/text/answer_text.h"

#include <doctest/doctest.h>

#include <string>

#include "core/api/cluster.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"

namespace sim::etcd {

namespace {

void add(etcdserverpb::RangeResponse& range, const std::string& key, const std::string& value, std::int64_t revision) {
  mvccpb::KeyValue& kv = *range.add_kvs();
  kv.set_key(key);
  kv.set_value(value);
  kv.set_mod_revision(revision);
  range.set_count(range.count() + 1);
}

}  // namespace

TEST_CASE("an answer says at which revision it was given, and what stands there") {
  etcdserverpb::RangeResponse range;
  range.mutable_header()->set_revision(12);
  CHECK_EQ(answer_words("/etcdserverpb.KV/Range", range.SerializeAsString()), "no keys at revision 12");
  add(range, "k1", "c0-3.0|and then forty bytes of padding", 9);
  CHECK_EQ(answer_words("/etcdserverpb.KV/Range", range.SerializeAsString()),
           "1 key at revision 12: k1 = \"c0-3.0|and then …\" (mod revision 9)");
  for (const char* key : {"k2", "k3", "k4"}) add(range, key, "", 10);
  CHECK_EQ(answer_words("/etcdserverpb.KV/Range", range.SerializeAsString()),
           "4 keys at revision 12: k1 = \"c0-3.0|and then …\" (mod revision 9), k2 (mod revision 10), k3 (mod revision 10), …");

  etcdserverpb::TxnResponse txn;
  txn.mutable_header()->set_revision(13);
  txn.set_succeeded(true);
  txn.add_responses()->mutable_response_put();
  txn.add_responses()->mutable_response_delete_range()->set_deleted(2);
  CHECK_EQ(answer_words("/etcdserverpb.KV/Txn", txn.SerializeAsString()), "took `then`, revision 13: put; deleted 2");
}

TEST_CASE("a key is told with its lease, and a lease with its time") {
  etcdserverpb::RangeResponse range;
  range.mutable_header()->set_revision(12);
  add(range, "k1", "", 9);
  range.mutable_kvs(0)->set_lease(7);
  CHECK_EQ(answer_words("/etcdserverpb.KV/Range", range.SerializeAsString()), "1 key at revision 12: k1 (mod revision 9, lease 7)");

  etcdserverpb::PutRequest put;
  put.set_key("k1");
  put.set_lease(7);
  CHECK_EQ(request_words("/etcdserverpb.KV/Put", put.SerializeAsString()), "put k1 \"\" lease 7");

  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(60);
  CHECK_EQ(request_words("/etcdserverpb.Lease/LeaseGrant", grant.SerializeAsString()), "grant a lease for 60 s");
  etcdserverpb::LeaseKeepAliveResponse renewed;
  renewed.set_id(7);
  CHECK_EQ(answer_words("/etcdserverpb.Lease/LeaseKeepAlive", renewed.SerializeAsString()), "lease 7 not found");
  renewed.set_ttl(60);
  CHECK_EQ(answer_words("/etcdserverpb.Lease/LeaseKeepAlive", renewed.SerializeAsString()), "lease 7 renewed for 60 s");
  etcdserverpb::LeaseTimeToLiveResponse time;
  time.set_id(7);
  time.set_ttl(-1);
  CHECK_EQ(answer_words("/etcdserverpb.Lease/LeaseTimeToLive", time.SerializeAsString()), "lease 7 not found");
  time.set_ttl(12);
  time.set_grantedttl(60);
  for (const char* key : {"k1", "k2"}) time.add_keys(key);
  CHECK_EQ(answer_words("/etcdserverpb.Lease/LeaseTimeToLive", time.SerializeAsString()), "TTL 12 s of 60 s: k1, k2");
  etcdserverpb::LeaseLeasesResponse all;
  CHECK_EQ(answer_words("/etcdserverpb.Lease/LeaseLeases", all.SerializeAsString()), "no leases");
  for (const std::int64_t id : {7, 8, 9, 10}) all.add_leases()->set_id(id);
  CHECK_EQ(answer_words("/etcdserverpb.Lease/LeaseLeases", all.SerializeAsString()), "4 leases: 7, 8, 9, …");
}

TEST_CASE("a request says what it asks, and nobody makes up what he does not know") {
  etcdserverpb::MemberAddRequest add;
  add.add_peerurls("http://m4:2380");
  add.set_islearner(true);
  CHECK_EQ(request_words("/etcdserverpb.Cluster/MemberAdd", add.SerializeAsString()), "add a learner at http://m4:2380");
  CHECK_EQ(request_words("/etcdserverpb.KV/Put", "\xff\xff"), "");
  CHECK_EQ(request_words("/bank.Bank/Read", ""), "");
  CHECK_EQ(answer_words("/bank.Bank/Read", ""), "");
}

}  // namespace sim::etcd
