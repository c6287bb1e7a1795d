#include "core/etcd/auth/jwt.h"

#include <doctest/doctest.h>
#include <openssl/err.h>

#include <string>

#include "core/etcd/auth/jwt_samples.h"
#include "core/etcd/auth/no_tokens.h"
#include "core/etcd/errors.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;

constexpr base::WallTime kYear2027{1'800'000'000'000'000'000};

std::shared_ptr<const TokenProvider> provider_of(std::string_view method, std::string_view key, base::Duration ttl = 5min) {
  base::Result<std::shared_ptr<const TokenProvider>> provider =
      make_jwt_provider({std::string(method), {"key", std::string(key)}, {}, ttl});
  REQUIRE_MESSAGE(provider.has_value(), provider.error().detail);
  return *provider;
}

base::WallTime later(base::WallTime time, base::Duration by) { return {time.nanoseconds + by.count()}; }

// A token with this header and these claims, correctly signed.
std::string signed_token(std::string_view header, std::string_view claims) {
  const node::JwtMethod& method = *node::find_jwt_method("HS256");
  const auto keys = read_jwt_keys(method, {"secret", std::string(samples::kSecret)}, {});
  const std::string text = url_base64(header) + "." + url_base64(claims);
  return text + "." + url_base64(*jwt_signature(method, *keys->key, text));
}

constexpr std::string_view kHeader = R"({"alg":"HS256","typ":"JWT"})";

}  // namespace

TEST_CASE("tokens signed by etcd are accepted, for every method") {
  for (const samples::Token& token : samples::kTokens) {
    CAPTURE(token.method);
    const auto provider = provider_of(token.method, token.key);
    const std::optional<TokenClaims> claims = provider->read(token.text, kYear2027);
    REQUIRE(claims.has_value());
    CHECK(claims->credential == node::Credential{"root", 3});
    CHECK_EQ(claims->expires.nanoseconds / 100'000'000'000'000'000, 53);
  }
}

TEST_CASE("deterministic methods give exactly etcd's tokens") {
  for (const samples::Token& token : samples::kTokens) {
    if (token.method.starts_with("PS") || token.method.starts_with("ES")) continue;
    CAPTURE(token.method);
    const auto provider = provider_of(token.method, token.key, 1000h);
    const base::WallTime expires = provider->read(token.text, kYear2027)->expires;
    std::string own;
    CHECK_FALSE(provider->issue({"root", 3}, later(expires, -1000h), own).has_value());
    CHECK_EQ(own, token.text);
  }
}

TEST_CASE("our tokens identify the user until they expire") {
  for (const samples::Token& sample : samples::kTokens) {
    CAPTURE(sample.method);
    const auto provider = provider_of(sample.method, sample.key);
    const node::Credential credential{"Zo\xc3\xab <\"a\\b\"> & more", UINT64_MAX};
    std::string token;
    REQUIRE_FALSE(provider->issue(credential, kYear2027, token).has_value());
    const std::optional<TokenClaims> claims = provider->read(token, kYear2027);
    REQUIRE(claims.has_value());
    CHECK(claims->credential == credential);
    CHECK(claims->expires == later(kYear2027, 5min));
    CHECK(provider->read(token, later(kYear2027, 5min - 1ns)).has_value());
    CHECK_FALSE(provider->read(token, later(kYear2027, 5min)).has_value());
    for (std::size_t i = 0; i < token.size(); i += 13) {
      std::string damaged = token;
      damaged[i] = damaged[i] == 'A' ? 'Q' : 'A';
      CHECK_FALSE(provider->read(damaged, kYear2027).has_value());
      CHECK_FALSE(provider->read(token.substr(0, i), kYear2027).has_value());
    }
    CHECK_EQ(ERR_peek_error(), 0);  // TLS connections on this thread would see the error
  }
}

TEST_CASE("the configured method is used, whatever the token's header names") {
  const auto rsa = provider_of("RS256", samples::kRsaKey);
  for (const samples::Token& token : samples::kTokens) {
    CAPTURE(token.method);
    CHECK_EQ(rsa->read(token.text, kYear2027).has_value(), token.method == "RS256");
  }
  // Signed with the public key as the HMAC secret, which anyone can do.
  const auto secret = provider_of("HS256", samples::kRsaPublicKey);
  std::string forged;
  REQUIRE_FALSE(secret->issue({"root", 3}, kYear2027, forged).has_value());
  const auto verifying = make_jwt_provider({"RS256", {}, {"key", std::string(samples::kRsaPublicKey)}, 5min});
  REQUIRE(verifying.has_value());
  CHECK_FALSE((*verifying)->read(forged, kYear2027).has_value());
  const auto hmac = provider_of("HS256", samples::kSecret);
  const std::string claims = url_base64(R"({"username":"root","revision":3})");
  for (const std::string header : {R"({"alg":"none"})", R"({"alg":"None","typ":"JWT"})", R"({"alg":""})", R"({"alg":null})",
                                   R"({"alg":["HS256"]})", "{}", "no JSON"}) {
    CAPTURE(header);
    CHECK_FALSE(hmac->read(url_base64(header) + "." + claims + ".", kYear2027).has_value());
    CHECK_FALSE(hmac->read(signed_token(header, R"({"username":"root","revision":3})"), kYear2027).has_value());
  }
}

TEST_CASE("invalid claims are rejected") {
  const auto provider = provider_of("HS256", samples::kSecret);
  struct Case {
    std::string claims;
    bool is_good;
  };
  const Case cases[] = {
      {R"({"username":"a","revision":7})", true},
      {R"({"username":"a","revision":7.0,"exp":1.8e9,"more":[1,{"x":null}]})", false},  // expires at exactly that time
      {R"({"username":"a","revision":7.0,"exp":1.9e9,"more":[1,{"x":null}]})", true},
      {R"({"username":"a","revision":7,"exp":0,"nbf":0})", true},
      {R"({"username":"a","revision":7,"exp":99999999999999999999})", true},
      {R"({"username":"a","revision":7,"exp":1e300})", true},
      {R"({"username":"a","revision":7,"exp":0.5})", false},
      {R"({"username":"a","revision":7,"exp":-9223372036854775808})", false},
      {R"({"username":"a","revision":7,"exp":"1900000000"})", false},
      {R"({"username":"a","revision":7,"exp":null})", false},
      {R"({"username":"a","revision":7,"nbf":1800000000})", true},
      {R"({"username":"a","revision":7,"nbf":1800000001})", false},
      {R"({"username":"a","revision":7,"nbf":true})", false},
      {R"({"username":"a","revision":"7"})", false},
      {R"({"username":"a","revision":-7})", false},
      {R"({"username":"a","revision":1e30})", false},
      {R"({"username":"a"})", false},
      {R"({"username":7,"revision":7})", false},
      {R"({"revision":7})", false},
      {R"({"username":"a","revision":7)", false},
      {R"([{"username":"a","revision":7}])", false},
      {"", false},
      {"null", false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.claims);
    const std::optional<TokenClaims> claims = provider->read(signed_token(kHeader, c.claims), kYear2027);
    CHECK_EQ(claims.has_value(), c.is_good);
    if (claims) CHECK(claims->credential == node::Credential{"a", 7});
  }
}

TEST_CASE("malformed tokens are rejected, however large or deeply nested") {
  const auto provider = provider_of("HS256", samples::kSecret);
  const std::string good = signed_token(kHeader, R"({"username":"a","revision":7})");
  CHECK(provider->read(good, kYear2027).has_value());
  const std::string deep(11'000, '[');
  const std::string bad[] = {"",
                             ".",
                             "..",
                             "...",
                             "a.b.c",
                             "abcDEFghijKLMNop.17",
                             good + ".",
                             "." + good,
                             good + "=",
                             " " + good,
                             good + "\n",
                             std::string(good.size(), '\0'),
                             std::string(1U << 20U, 'A'),
                             std::string(1U << 20U, '.'),
                             url_base64(deep) + ".e30.AAAA",
                             url_base64(R"({"alg":"HS256","x":)" + deep) + ".e30.AAAA",
                             signed_token(kHeader, deep),
                             signed_token(kHeader, R"({"username":"a","revision":7,"x":")" + std::string(20'000, 'x') + "\"}")};
  for (const std::string& token : bad) {
    CAPTURE(token.substr(0, 50));
    CHECK_FALSE(provider->read(token, kYear2027).has_value());
  }
  CHECK(provider->read(signed_token(kHeader, R"({"username":"a","revision":7,"x":")" + std::string(8'000, 'x') + "\"}"), kYear2027)
            .has_value());
}

TEST_CASE("with only the public key a member verifies tokens, and issues none") {
  const auto provider = make_jwt_provider({"RS256", {}, {"key", std::string(samples::kRsaCertificate)}, 5min});
  REQUIRE(provider.has_value());
  std::string token;
  CHECK((*provider)->issue({"root", 3}, kYear2027, token) == ErrorId::verify_only_key);
  CHECK((*provider)->read(samples::kTokens[3].text, kYear2027).has_value());
}

TEST_CASE("a member with tokens disabled neither issues nor accepts any") {
  const NoTokens none;
  std::string token;
  CHECK(none.issue({"root", 3}, kYear2027, token) == ErrorId::auth_failed);
  CHECK_EQ(token, "");
  CHECK_FALSE(none.read(samples::kTokens[0].text, kYear2027).has_value());
}

}  // namespace etcd
