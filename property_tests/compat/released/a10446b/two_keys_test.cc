// A key for signed tokens is exchanged without anybody being logged out: an example for docs/your-token-provider.md.
#include <doctest/doctest.h>

#include "core/etcd/auth/jwt.h"

namespace {

using Provider = std::shared_ptr<const etcd::TokenProvider>;

// Signs with one key, and knows the tokens of both.
class TwoKeys final : public etcd::TokenProvider {
 public:
  TwoKeys(Provider next, Provider last) : next_(std::move(next)), last_(std::move(last)) {}

  std::optional<etcd::ErrorId> issue(const etcd::Credential& credential, base::WallTime now, std::string& token) const override {
    return next_->issue(credential, now, token);
  }
  std::optional<etcd::TokenClaims> read(std::string_view token, base::WallTime now) const override {
    const std::optional<etcd::TokenClaims> claims = next_->read(token, now);
    return claims ? claims : last_->read(token, now);
  }

 private:
  const Provider next_, last_;
};

Provider signed_with(const std::string& secret) {
  return *etcd::make_jwt_provider({"HS256", {"secret file", secret}, {}, std::chrono::minutes(5)});
}

}  // namespace

TEST_CASE("tokens of the last key are good while members change over to the next") {
  const base::WallTime now{1'800'000'000'000'000'000};
  const TwoKeys both(signed_with("next"), signed_with("last"));
  std::string old_token, new_token;
  CHECK_FALSE(signed_with("last")->issue({"alice", 7}, now, old_token).has_value());
  CHECK_FALSE(both.issue({"alice", 7}, now, new_token).has_value());
  CHECK(both.read(old_token, now)->credential == etcd::Credential{"alice", 7});
  CHECK(both.read(new_token, now)->credential == etcd::Credential{"alice", 7});
  CHECK(signed_with("next")->read(new_token, now).has_value());
  CHECK_FALSE(both.read("another token", now).has_value());
}
