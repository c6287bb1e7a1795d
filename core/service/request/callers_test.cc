// What a member does around its handlers: authentication before them, and log lines and metrics after them.
#include <memory>
#include <string>
#include <vector>

#include "core/service/request/callers.h"
#include "core/service/request/credential_checks.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

lockstep::Result<std::string> by_token(const lockstep::Metadata& metadata) {
  const std::string token(metadata.bearer_token());
  if (token == "throw") static_cast<void>(std::stoi(token));
  if (token == "other") static_cast<void>(metadata.get("user"));
  if (token == "no code") return lockstep::Error{static_cast<lockstep::Code>(0), "root"};
  if (token.starts_with("of-")) return token.substr(3);
  return lockstep::Error{lockstep::Code::unauthenticated, "wrong token"};
}

std::unique_ptr<lockstep::Service> guarded_service() {
  auto service = std::make_unique<Features>();
  service->authenticate_with(by_token);
  return service;
}

rpc::CallOptions with_token(const std::string& token) { return {std::nullopt, {{"authorization", "bEARER " + token}}}; }

TEST_CASE("a call passes the authenticator before the log, and its handler sees the caller") {
  FeaturesCluster cluster(1, guarded_service);
  cluster.start();
  const auto put = cluster.open(0, "Put", row("a"), with_token("of-ann"));
  REQUIRE_EQ(cluster.outcome(*put), "");
  CHECK_EQ(put->rows.front().owner(), "ann");
  cluster.sim.run_for(5s);  // for the steps that fill the indexes
  const double applied = cluster.metric(0, "etcd_server_proposals_applied_total");
  for (const char* const method : {"Put", "Get", "Watch", "Feed"}) {
    CHECK_EQ(cluster.run(0, method, row("a")), "UNAUTHENTICATED: wrong token");
    CHECK_EQ(cluster.run(0, method, row("a"), with_token("of-j\xf6rg")), "UNAUTHENTICATED: lockstep: the caller's name is not UTF-8");
    CHECK_EQ(cluster.run(0, method, row("a"), with_token("no code")), "UNAUTHENTICATED: root");
    CHECK(cluster.run(0, method, row("a"), with_token("throw")).starts_with("INTERNAL: lockstep: the service's authenticator threw"));
    CHECK(cluster.run(0, method, row("a"), with_token("other")).starts_with("INTERNAL: lockstep: the service's authenticator reads"));
  }
  CHECK_EQ(cluster.call<Row>(0, kOpenSessionPath, Row()).error().code, lockstep::Code::unauthenticated);
  CHECK_EQ(cluster.metric(0, "etcd_server_proposals_applied_total"), applied);
}

TEST_CASE("with an authenticator, only the named callers administer the cluster") {
  for (const bool has_admins : {false, true}) {
    FeaturesCluster cluster(1, guarded_service);
    if (has_admins) cluster[0].options.admins = {"root"};
    cluster.start();
    const auto code_of = [&cluster](const std::string& method, const rpc::CallOptions& options) {
      const auto call = cluster.begin_call(0, "/etcdserverpb." + method, {}, options);
      cluster.wait_until([&] { return call->status.has_value(); });
      return call->status->code;
    };
    for (const char* const method : {"Cluster/MemberList", "Maintenance/Status"}) {
      CHECK_EQ(code_of(method, {}), rpc::StatusCode::unauthenticated);
      CHECK_EQ(code_of(method, with_token("of-ann")), rpc::StatusCode::ok);
    }
    for (const char* const method : {"Cluster/MemberRemove", "Cluster/MemberUpdate", "Maintenance/MoveLeader", "Maintenance/Snapshot"}) {
      CAPTURE(method);
      CHECK_EQ(code_of(method, {}), rpc::StatusCode::unauthenticated);
      CHECK_EQ(code_of(method, with_token("of-ann")), rpc::StatusCode::permission_denied);
    }
    const rpc::StatusCode of_root = code_of("Cluster/MemberRemove", {std::nullopt, {{"token", "of-root"}}});
    CHECK_EQ(of_root == rpc::StatusCode::permission_denied, !has_admins);
  }
}

TEST_CASE("without an authenticator, a client may call the service and read its status, but not administer it") {
  FeaturesCluster cluster(1);
  cluster[0].is_client_admin = false;
  cluster[0].options.has_edits = true;
  cluster.start();
  cluster.put(0, row("a"));
  const auto status_of_call = [&cluster](const std::string& path) {
    const auto call = cluster.begin_call(0, path, {});
    cluster.wait_until([&] { return call->status.has_value(); });
    return *call->status;
  };
  CHECK_EQ(status_of_call("/etcdserverpb.Cluster/MemberList").code, rpc::StatusCode::ok);
  CHECK_EQ(status_of_call("/etcdserverpb.Maintenance/Status").code, rpc::StatusCode::ok);
  for (const std::string path : {"/etcdserverpb.Cluster/MemberRemove", "/etcdserverpb.Cluster/MemberPromote",
                                 "/etcdserverpb.Maintenance/MoveLeader", "/etcdserverpb.Maintenance/Snapshot", "/lockstep.Crashes/List",
                                 "/lockstep.Crashes/Release", "/lockstep.Edits/Apply", "/lockstep.Upgrades/Finalize"}) {
    CAPTURE(path);
    const rpc::Status status = status_of_call(path);
    CHECK_EQ(status.code, rpc::StatusCode::permission_denied);
    CHECK(status.message.contains("data directory"));
  }
}

TEST_CASE("a stream or a waiting call ends when the authenticator no longer returns its caller") {
  // The authenticator's verdict on the token `ann`.
  const auto verdict = std::make_shared<lockstep::Result<std::string>>("ann");
  FeaturesCluster cluster(1, [verdict] {
    auto service = std::make_unique<Features>();
    service->authenticate_with(
        [verdict](const lockstep::Metadata& metadata) { return metadata.bearer_token() == "ann" ? *verdict : by_token(metadata); });
    return service;
  });
  cluster.start();
  std::vector<std::unique_ptr<TestStream>> of_ann;
  for (const char* const method : {"Watch", "Feed", "Await", "Take"})
    of_ann.push_back(cluster.open(0, method, row("a"), with_token("ann")));
  const auto of_bob = cluster.open(0, "Watch", row("a"), with_token("of-bob"));
  cluster.sim.run_for(3 * kCredentialCheckInterval);
  for (const auto& call : of_ann) REQUIRE_FALSE(call->end);

  std::string expected;
  SUBCASE("the token expires") {
    *verdict = lockstep::Error{lockstep::Code::unauthenticated, "expired"};
    expected = "UNAUTHENTICATED: expired";
  }
  SUBCASE("the token names another caller") {
    *verdict = std::string("eve");
    expected = "UNAUTHENTICATED: lockstep: the call's credentials now belong to another caller";
  }
  cluster.sim.run_for(kCredentialCheckInterval + 100ms);
  REQUIRE_EQ(cluster.run(0, "Put", row("a", "1", "bob"), with_token("of-bob")), "");
  cluster.sim.run_for(1s);
  for (const auto& call : of_ann) {
    CHECK_EQ(call->end.value_or("open"), expected);
    CHECK(call->values.empty());
  }
  CHECK_EQ(of_bob->values, Texts{"1"});
  CHECK_FALSE(of_bob->end);
}

TEST_CASE("neither a read nor a stream sends its client the text of an exception") {
  FeaturesCluster cluster(1, [] {
    auto service = std::make_unique<Features>();
    for (lockstep::detail::Method& method : lockstep::detail::definition_of(*service).methods) {
      if (method.name != "Get" && method.name != "Watch") continue;
      method.handler = [](auto&&... /*arguments*/) -> lockstep::detail::Outcome {
        static_cast<void>(std::stoi("private"));
        return {};
      };
    }
    return service;
  });
  cluster.start();
  for (const char* const method : {"Get", "Watch"}) CHECK_EQ(cluster.run(0, method, row("a")), "INTERNAL: the handler threw an exception");
  CHECK(cluster[0].has_logged("the handler threw an exception: stoi"));
}

TEST_CASE("an administrative call gets the authenticator's reason") {
  FeaturesCluster cluster(1, guarded_service);
  cluster.start();
  for (const std::string method : {"Maintenance/Status", "Maintenance/Snapshot", "Cluster/MemberRemove"}) {
    const auto call = cluster.begin_call(0, "/etcdserverpb." + method, {}, with_token("expired"));
    cluster.wait_until([&] { return call->status.has_value(); });
    CHECK_EQ(call->status->message, "lockstep: the service does not accept the call's credentials: wrong token");
  }
}

TEST_CASE("a recording redacts every header that an authenticator may read") {
  for (const std::string name : {"Authorization", "Token", "X-Key", "Api-Key", "Grpc-Metadata-X-Signature"}) {
    std::string request = "POST /a.B/C HTTP/1.1\r\n" + name + ": hunter2\r\nContent-Length: 18\r\n\r\n{\"password\":\"abc\"}";
    CredentialRedaction redaction;
    redaction.open(io::Redaction::Origin::accepted)->feed(request);
    CHECK_MESSAGE(request.find("hunter2") == std::string::npos, name);
    CHECK(request.ends_with("{\"password\":\"abc\"}"));  // a replay needs the body
  }
}

TEST_CASE("a handler's metrics count once: on the leader, if it succeeds, and not at a restart") {
  FeaturesCluster cluster(3);
  cluster.start();
  const std::string puts = "features_puts_total{owner=\"ann\"}";
  const auto sum = [&](const std::string& sample) {
    return cluster.metric(0, sample) + cluster.metric(1, sample) + cluster.metric(2, sample);
  };
  for (std::size_t member = 0; member < 3; ++member) cluster.put(member, row("a", "12345", "ann"));
  CHECK_EQ(cluster.run(0, "Put", row("a", "fail", "ann")), "ABORTED: failed");
  cluster.sim.run_for(1s);
  const std::size_t leader = cluster.leader();
  CHECK_EQ(cluster.metric(leader, puts), 3);
  CHECK_EQ(sum(puts), 3);
  CHECK_EQ(sum("features_value_bytes_bucket{le=\"1\"}"), 0);
  CHECK_EQ(sum("features_value_bytes_bucket{le=\"10\"}"), 3);
  CHECK_EQ(sum("features_value_bytes_sum"), 15);
  for (const auto& member : cluster.members) member->crash(io::sim::CrashKind::power_loss);
  cluster.start();
  CHECK_EQ(cluster.get(0, "a"), "12345");
  CHECK_EQ(sum(puts), 0);
}

TEST_CASE("labels that clients choose cannot fill the memory") {
  FeaturesCluster cluster(1);
  cluster.start();
  for (int i = 0; i < 210; ++i) cluster.put(0, row("a", "", "\"" + std::to_string(i)));
  CHECK_EQ(cluster.metric(0, "features_puts_total{owner=\"\\\"199\"}"), 1);
  CHECK_EQ(cluster.metric(0, "features_puts_total{owner=\"other\"}"), 10);
}

}  // namespace
}  // namespace service::testing
