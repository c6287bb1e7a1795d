// A field that this build does not know stays out of the log. A newer member might apply it, and then differ from this one.
#include <doctest/doctest.h>
#include <google/protobuf/unknown_field_set.h>

#include <string>
#include <string_view>
#include <variant>

#include "core/api/auth.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/testing/test_server.h"

namespace etcd {
namespace {

class NewerClient final : private io::sim::ObserverListener {
 public:
  NewerClient() {
    server_.start();
    server_.member.observation().listener = this;
  }
  ~NewerClient() { server_.member.observation().listener = nullptr; }

  template <typename Response, typename Request>
  void write(std::string_view path, Request request) {
    CAPTURE(path);
    Request::GetReflection()->MutableUnknownFields(&request)->AddLengthDelimited(99, "NOVELTY");
    entries_.clear();
    CHECK(server_.call<Response>(path, request).ok());
    CHECK_FALSE(entries_.empty());
    CHECK_EQ(entries_.find("NOVELTY"), std::string::npos);
  }

 private:
  void on_event(std::string_view /*node*/, io::sim::VirtualTime /*at*/, const io::Event& event) override {
    if (const auto* const entry = std::get_if<io::Appended>(&event)) entries_ += entry->bytes;
  }

  testing::TestServer server_;
  std::string entries_;
};

}  // namespace

TEST_CASE("unknown fields of a request do not get into the log") {
  NewerClient client;
  etcdserverpb::PutRequest put;
  put.set_key("k");
  client.write<etcdserverpb::PutResponse>("/etcdserverpb.KV/Put", put);
  etcdserverpb::TxnRequest txn;
  *txn.add_success()->mutable_request_put() = put;
  client.write<etcdserverpb::TxnResponse>("/etcdserverpb.KV/Txn", txn);
  etcdserverpb::DeleteRangeRequest erase;
  erase.set_key("k");
  client.write<etcdserverpb::DeleteRangeResponse>("/etcdserverpb.KV/DeleteRange", erase);
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(2);
  client.write<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", compaction);
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(1);
  client.write<etcdserverpb::LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", grant);
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(1);
  client.write<etcdserverpb::LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", revoke);
  etcdserverpb::AuthRoleAddRequest role;
  role.set_name("reader");
  client.write<etcdserverpb::AuthRoleAddResponse>("/etcdserverpb.Auth/RoleAdd", role);
}

}  // namespace etcd
