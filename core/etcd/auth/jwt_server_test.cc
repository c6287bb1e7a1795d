// JWTs at a simulated member: behaviour reference §6.4.
#include <doctest/doctest.h>

#include <string>

#include "core/etcd/auth/jwt.h"
#include "core/etcd/auth/jwt_samples.h"
#include "core/etcd/auth/no_tokens.h"
#include "core/etcd/author.h"
#include "core/etcd/errors.h"
#include "core/etcd/testing/test_auth.h"

namespace etcd {

using namespace std::chrono_literals;
using testing::said;
using testing::TestAuth;

TEST_CASE("a JWT survives a restart, but not its TTL or a change of users") {
  const auto run = [] {
    TestAuth test;
    test.server.config.auth.tokens = *make_jwt_provider({"HS256", {"secret", std::string(samples::kSecret)}, {}, 60s});
    test.server.start();
    const std::string root = test.enable();
    CHECK_EQ(test.put(root, "k"), "OK");
    test.server.crash(io::sim::CrashKind::power_loss);
    test.server.member.restart();
    test.server.start();
    CHECK_EQ(test.put(root, "k"), "OK");
    CHECK_EQ(test.put(root + "A", "k"), "etcdserver: invalid auth token");
    CHECK_EQ(test.add_user(root, "ann"), "OK");
    CHECK_EQ(test.put(root, "k"), "etcdserver: revision of auth store is old");
    const std::string next = test.log_in("root");
    CHECK_EQ(test.put(next, "k"), "OK");
    test.server.sim.run_for(61s);
    CHECK_EQ(test.put(next, "k"), "etcdserver: invalid auth token");
    return root + next;
  };
  CHECK_EQ(run(), run());  // the tokens are deterministic
}

TEST_CASE("a JWT from before a change of users still lists leases without keys, and all leases for root") {
  TestAuth test;
  test.server.config.auth.tokens = *make_jwt_provider({"HS256", {"secret", std::string(samples::kSecret)}, {}, 60s});
  test.server.start();
  test.add_user_who_may(authpb::Permission::READWRITE, "ann", "a");
  const std::string root = test.enable();
  const std::string ann = test.log_in("ann");
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(7);
  grant.set_ttl(100);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseGrantResponse>(root, "/etcdserverpb.Lease/LeaseGrant", grant)), "OK");
  CHECK_EQ(test.add_user(root, "bob"), "OK");
  etcdserverpb::LeaseTimeToLiveRequest ask;
  ask.set_id(7);
  ask.set_keys(true);
  const auto answers_to = [&](const std::string& token) {
    return said(test.call<etcdserverpb::LeaseTimeToLiveResponse>(token, "/etcdserverpb.Lease/LeaseTimeToLive", ask)) + ", " +
           said(test.call<etcdserverpb::LeaseLeasesResponse>(token, "/etcdserverpb.Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest()));
  };
  CHECK_EQ(answers_to(ann), "OK, OK");
  CHECK_EQ(test.put(test.log_in("root"), "a", false, 7), "OK");
  CHECK_EQ(answers_to(ann), "etcdserver: revision of auth store is old, etcdserver: revision of auth store is old");
  CHECK_EQ(answers_to(root), "OK, OK");
}

// Gives the token "a member" the credential that marks a member's own commands in the log.
class TokensForMembers final : public TokenProvider {
 public:
  std::optional<ErrorId> issue(const node::Credential& credential, base::WallTime now, std::string& token) const override {
    return signed_->issue(credential, now, token);
  }
  std::optional<TokenClaims> read(std::string_view token, base::WallTime now) const override {
    if (token == "a member") return TokenClaims{{{}, kMemberRevision}, base::WallTime{now.nanoseconds + base::Duration(1h).count()}};
    return signed_->read(token, now);
  }

 private:
  const std::shared_ptr<const TokenProvider> signed_ = *make_jwt_provider({"HS256", {"secret", std::string(samples::kSecret)}, {}, 60s});
};

TEST_CASE("no token lets a client act as a member") {
  TestAuth test;
  test.server.config.auth.tokens = std::make_shared<TokensForMembers>();
  test.server.start();
  const std::string root = test.enable();
  CHECK_EQ(test.put(root, "k"), "OK");
  CHECK_EQ(test.put("a member", "k"), "etcdserver: invalid auth token");
}

TEST_CASE("a member with tokens disabled rejects every login") {
  TestAuth test;
  test.server.config.auth.tokens = std::make_shared<NoTokens>();
  test.server.start();
  CHECK_EQ(test.add_user({}, "root"), "OK");
  CHECK_EQ(test.grant_role({}, "root", "root"), "OK");
  CHECK_EQ(test.change({}, "AuthEnable", etcdserverpb::AuthEnableRequest()), "OK");
  CHECK_EQ(said(test.authenticate("root", "root")), "etcdserver: authentication failed, invalid user ID or password");
  CHECK_EQ(test.put("anything", "k"), "etcdserver: invalid auth token");
  CHECK_EQ(test.put({}, "k"), "etcdserver: user name is empty");
}

}  // namespace etcd
