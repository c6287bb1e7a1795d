#include "apps/lockstepd/auth_options.h"

#include <doctest/doctest.h>
#include <stdlib.h>
#include <unistd.h>

#include <fstream>

#include "apps/lockstepd/options.h"
#include "apps/lockstepd/program.h"
#include "core/etcd/auth/jwt_samples.h"

namespace lockstepd {
namespace {

constexpr base::WallTime kSomeTime{1'800'000'000'000'000'000};

// A file with these bytes while the test runs.
class KeyOnDisk {
 public:
  explicit KeyOnDisk(std::string_view bytes) {
    const int descriptor = ::mkstemp(name_.data());
    REQUIRE(descriptor >= 0);
    ::close(descriptor);
    std::ofstream(name_, std::ios::binary) << bytes;
  }
  KeyOnDisk(const KeyOnDisk&) = delete;
  KeyOnDisk& operator=(const KeyOnDisk&) = delete;
  ~KeyOnDisk() { ::unlink(name_.c_str()); }
  const std::string& name() const { return name_; }

 private:
  std::string name_ = "/tmp/lockstepd-key-XXXXXX";
};

Parsed<Options> with_auth(const std::vector<std::string>& arguments) {
  const Parsed<Settings> settings = parse_arguments(program(), arguments);
  REQUIRE(settings.has_value());
  return make_options(*settings, "");
}

}  // namespace

TEST_CASE("by default tokens are simple and expire after five minutes") {
  const auto options = with_auth({});
  REQUIRE(options.has_value());
  const etcd::AuthConfig& auth = options->config.auth;
  CHECK(auth.tokens == nullptr);
  CHECK_EQ(auth.bcrypt_cost, 10);
  CHECK(auth.token_ttl == std::chrono::seconds(300));
  CHECK_FALSE(auth.has_users_of_certificates);
  CHECK(options->warnings.empty());
}

TEST_CASE("the bcrypt cost and the token TTL follow the flags, within limits") {
  const auto configured = with_auth({"--bcrypt-cost=4", "--auth-token-ttl=7", "--auth-token=simple", "--client-cert-auth"});
  REQUIRE(configured.has_value());
  CHECK_EQ(configured->config.auth.bcrypt_cost, 4);
  CHECK(configured->config.auth.token_ttl == std::chrono::seconds(7));
  CHECK(configured->config.auth.has_users_of_certificates);
  CHECK(with_auth({"--auth-token-ttl=0"})->config.auth.token_ttl == std::chrono::seconds(300));
  CHECK(with_auth({"--auth-token-ttl=18446744073709551615"})->config.auth.token_ttl > std::chrono::hours(1000));
  for (const std::string cost : {"0", "3", "32", "4294967306"}) {
    const auto options = with_auth({"--bcrypt-cost=" + cost});
    REQUIRE(options.has_value());
    CHECK_EQ(options->config.auth.bcrypt_cost, 10);
    CHECK_EQ(options->warnings, std::vector<std::string>{"--bcrypt-cost " + cost + " is outside the range 4 to 31; using cost 10"});
  }
}

TEST_CASE("a member signs its tokens with the configured key") {
  const KeyOnDisk key(etcd::samples::kRsaKey);
  const auto options = with_auth({"--auth-token", "jwt,sign-method=RS256,ttl=90s,colour=red,priv-key=" + key.name()});
  REQUIRE(options.has_value());
  CHECK_EQ(options->warnings, std::vector<std::string>{"unknown JWT options: colour"});
  REQUIRE(options->config.auth.tokens != nullptr);
  std::string token;
  REQUIRE_FALSE(options->config.auth.tokens->issue({"a", 7}, kSomeTime, token).has_value());
  const auto claims = options->config.auth.tokens->read(token, kSomeTime);
  REQUIRE(claims.has_value());
  CHECK_EQ(claims->expires.nanoseconds - kSomeTime.nanoseconds, 90'000'000'000);
  const auto useless = with_auth({"--auth-token=jwt,sign-method=HS256,ttl=-5m,priv-key=" + key.name()});
  REQUIRE(useless.has_value());
  CHECK_EQ(useless->warnings.size(), 1);
}

TEST_CASE("an empty --auth-token disables tokens") {
  const auto options = with_auth({"--auth-token="});
  REQUIRE(options.has_value());
  REQUIRE(options->config.auth.tokens != nullptr);
  std::string token;
  CHECK(options->config.auth.tokens->issue({"a", 7}, kSomeTime, token) == etcd::ErrorId::auth_failed);
}

TEST_CASE("invalid token options are rejected with etcd's message and the cause, in one line") {
  struct Case {
    std::string text;
    std::string_view says;
  };
  const Case cases[] = {
      {"jot", "auth: invalid auth options: --auth-token `jot` is neither simple nor jwt"},
      {"jwt", "auth: invalid auth options: sign-method `` is not supported; use one of RS256"},
      {"simple,x", "auth: invalid auth options: `x` does not have the form name=value"},
      {"jwt,sign-method=RS256", "auth: missing key data"},
      {"jwt,sign-method=HS256,priv-key=/dev/null", "auth: missing key data: /dev/null is empty"},
      {"jwt,sign-method=RS256,priv-key=/no/such/file", "auth: invalid auth options: read /no/such/file: "},
      {"jwt,sign-method=RS256,priv-key=/", "auth: invalid auth options: read /: "},
      {"jwt,sign-method=RS256,ttl=5", "auth: invalid auth options: ttl `5` is not a duration such as 5m"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.text);
    const auto options = with_auth({"--auth-token=" + c.text});
    REQUIRE_FALSE(options.has_value());
    CHECK_MESSAGE(options.error().text.starts_with(c.says), options.error().text);
    CHECK_EQ(options.error().text.find('\n'), std::string::npos);
    CHECK(options.error().exit_code == ExitCode::failed);
  }
}

}  // namespace lockstepd
