// One regression test for each of etcd's security advisories (behaviour reference §6.6).
#include <doctest/doctest.h>

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "core/api/cluster.pb.h"
#include "core/api/election.pb.h"
#include "core/api/lock.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/etcd/testing/test_auth.h"
#include "core/etcd/testing/test_watch.h"

namespace etcd {

using authpb::Permission;
using google::protobuf::Message;
using google::protobuf::MethodDescriptor;
using google::protobuf::ServiceDescriptor;
using testing::said;
using testing::TestAuth;
using testing::TestWatch;
using namespace std::chrono_literals;

namespace {

const std::string kRefused = "etcdserver: permission denied";

std::string txn(TestAuth& test, const std::string& token, const etcdserverpb::TxnRequest& request) {
  return said(test.call<etcdserverpb::TxnResponse>(token, "/etcdserverpb.KV/Txn", request));
}

// A request that is complete enough to reach the permission check.
std::unique_ptr<Message> example_of(const MethodDescriptor& method) {
  std::unique_ptr<Message> request(google::protobuf::MessageFactory::generated_factory()->GetPrototype(method.input_type())->New());
  for (const char* const name : {"key", "name"}) {
    const auto* const field = method.input_type()->FindFieldByName(name);
    if (field != nullptr) request->GetReflection()->SetString(request.get(), field, "k");
  }
  if (auto* const txn = dynamic_cast<etcdserverpb::TxnRequest*>(request.get())) txn->add_compare()->set_key("k");
  if (auto* const grant = dynamic_cast<etcdserverpb::LeaseGrantRequest*>(request.get())) grant->set_ttl(10);
  if (auto* const add = dynamic_cast<etcdserverpb::MemberAddRequest*>(request.get())) add->add_peerurls("http://m2:2380");
  if (auto* const proclaim = dynamic_cast<v3electionpb::ProclaimRequest*>(request.get())) proclaim->mutable_leader()->set_key("k");
  if (auto* const resign = dynamic_cast<v3electionpb::ResignRequest*>(request.get())) resign->mutable_leader()->set_key("k");
  if (auto* const watch = dynamic_cast<etcdserverpb::WatchRequest*>(request.get())) watch->mutable_create_request()->set_key("k");
  return request;
}

// Calls the method anonymously. Returns the final status, or the error in the first message.
std::string call_anonymously(TestAuth& test, const MethodDescriptor& method) {
  testing::TestServer::Call call;
  const std::string path = "/" + std::string(method.service()->full_name()) + "/" + std::string(method.name());
  const std::string request = example_of(method)->SerializeAsString();
  if (method.server_streaming()) {
    test.server.channel->open_stream(path, {}, call);
    test.server.channel->send(call, request);
    test.server.channel->half_close(call);
  } else {
    test.server.channel->unary(path, request, {}, call);
  }
  REQUIRE(test.server.sim.run_until([&] { return call.status || !call.message.empty(); }, 30s));
  if (call.status) return call.status->message;
  etcdserverpb::WatchResponse refusal;  // the stream stays open
  REQUIRE(refusal.ParseFromString(call.message));
  return refusal.cancel_reason();
}

}  // namespace

TEST_CASE("CVE-2021-28235: no log contains a password") {
  TestAuth test;
  test.server.start();
  const std::string password = "Kv7-horse-battery";
  etcdserverpb::AuthUserAddRequest add;
  add.set_name("ann");
  add.set_password(password);
  CHECK_EQ(test.change({}, "UserAdd", add), "OK");
  const std::string root = test.enable();
  CHECK(test.authenticate("ann", password).ok());
  CHECK_FALSE(test.authenticate("ann", password + "!").ok());
  etcdserverpb::AuthUserChangePasswordRequest change;
  change.set_name("ann");
  change.set_password(password + "?");
  CHECK_EQ(test.change(root, "UserChangePassword", change), "OK");
  CHECK_FALSE(test.server.has_logged(password));
}

TEST_CASE("CVE-2026-33413: an anonymous client may only log in and find out whether it has to") {
  TestAuth test;
  test.server.start();
  test.enable();
  const std::set<std::string> open = {"etcdserverpb.Auth.Authenticate", "etcdserverpb.Auth.AuthStatus"};
  const google::protobuf::FileDescriptor* const files[] = {
      etcdserverpb::TxnRequest::descriptor()->file(),        etcdserverpb::WatchRequest::descriptor()->file(),
      etcdserverpb::LeaseGrantRequest::descriptor()->file(), etcdserverpb::MemberListRequest::descriptor()->file(),
      etcdserverpb::AlarmRequest::descriptor()->file(),      etcdserverpb::AuthEnableRequest::descriptor()->file(),
      v3lockpb::LockRequest::descriptor()->file(),           v3electionpb::CampaignRequest::descriptor()->file()};
  int refused = 0;
  for (const auto* const file : files) {
    const ServiceDescriptor& service = *file->service(0);
    for (int i = 0; i < service.method_count(); ++i) {
      const MethodDescriptor& method = *service.method(i);
      CAPTURE(method.full_name());
      if (open.count(std::string(method.full_name())) > 0) continue;
      const std::string answer = call_anonymously(test, method);
      if (answer.find("unknown method") != std::string::npos) continue;  // docs/replace-etcd/compatibility.md names those that are missing
      CHECK_NE(answer.find("etcdserver: user name is empty"), std::string::npos);
      ++refused;
    }
  }
  CHECK_GE(refused, 40);
}

TEST_CASE("CVE-2026-33343: permissions are checked in nested transactions") {
  TestAuth test;
  test.server.start();
  test.add_user_who_may(Permission::READWRITE, "ann", "a");
  const std::string root = test.enable();
  const std::string ann = test.log_in("ann");
  CHECK_EQ(test.put(root, "b"), "OK");
  etcdserverpb::RequestOp operation;
  operation.mutable_request_delete_range()->set_key("b");
  for (int depth = 0; depth < 3; ++depth) {
    CAPTURE(depth);
    etcdserverpb::TxnRequest request;
    *request.add_success() = operation;
    CHECK_EQ(txn(test, ann, request), kRefused);
    *operation.mutable_request_txn() = request;
  }
  CHECK_EQ(txn(test, root, operation.request_txn()), "OK");
}

TEST_CASE("CVE-2026-44283: a put needs the same permissions inside a transaction as outside") {
  TestAuth test;
  test.server.start();
  test.add_user_who_may(Permission::WRITE, "ann", "a");
  const std::string root = test.enable();
  const std::string ann = test.log_in("ann");
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(100);
  grant.set_id(7);
  REQUIRE_EQ(said(test.call<etcdserverpb::LeaseGrantResponse>(root, "/etcdserverpb.Lease/LeaseGrant", grant)), "OK");
  REQUIRE_EQ(test.put(root, "b", false, 7), "OK");
  etcdserverpb::TxnRequest request;
  etcdserverpb::PutRequest& put = *request.add_success()->mutable_request_put();
  put.set_key("a");
  CHECK_EQ(txn(test, ann, request), "OK");
  put.set_prev_kv(true);  // the user may not read the key
  CHECK_EQ(txn(test, ann, request), kRefused);
  put.set_prev_kv(false);
  put.set_lease(7);  // the user could revoke it, which deletes `b`
  CHECK_EQ(txn(test, ann, request), kRefused);
}

TEST_CASE("GHSA-xg4h-6gfc-h4m8: permission to read one key does not allow watching all keys after it") {
  TestAuth test;
  test.server.start();
  test.add_user_who_may(Permission::READ, "ann", "a");
  test.enable();
  rpc::CallOptions options;
  options.metadata.emplace_back("token", test.log_in("ann"));
  TestWatch watch(*test.server.channel, options);
  watch.create("a", std::string(1, '\0'));
  watch.create("a", "b");
  watch.create("a");
  REQUIRE(test.server.sim.run_until([&] { return watch.responses.size() == 3; }, 30s));
  CHECK(watch.responses[0].canceled());
  CHECK_EQ(watch.responses[0].cancel_reason(), "rpc error: code = PermissionDenied desc = " + kRefused);
  CHECK(watch.responses[1].canceled());
  CHECK_FALSE(watch.responses[2].canceled());
}

}  // namespace etcd
