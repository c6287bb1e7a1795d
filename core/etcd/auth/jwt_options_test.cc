#include "core/etcd/auth/jwt_options.h"

#include <doctest/doctest.h>

namespace etcd {

TEST_CASE("--auth-token has a kind and options") {
  const auto options = parse_token_options("jwt,sign-method=RS256,priv-key=/a b/c.pem,ttl=");
  REQUIRE(options.has_value());
  CHECK_EQ(options->kind, "jwt");
  CHECK_EQ(options->values.size(), 3);
  CHECK_EQ(options->get("sign-method"), "RS256");
  CHECK_EQ(options->get("priv-key"), "/a b/c.pem");
  CHECK_EQ(options->get("pub-key"), "");
  CHECK_EQ(parse_token_options("")->kind, "");
  CHECK_EQ(parse_token_options("simple")->kind, "simple");
}

TEST_CASE("malformed options are rejected with etcd's error and the cause") {
  struct Case {
    std::string_view text, says;
  };
  constexpr Case cases[] = {
      {"jwt,", "auth: invalid auth options: `` does not have the form name=value"},
      {"jwt,,ttl=1s", "auth: invalid auth options: `` does not have the form name=value"},
      {"jwt,ttl", "auth: invalid auth options: `ttl` does not have the form name=value"},
      {"jwt,priv-key=a=b", "auth: invalid auth options: `priv-key=a=b` does not have the form name=value"},
      {"jwt,ttl=1s,ttl=1s", "auth: invalid auth options: ttl is given twice"},
  };
  for (const Case& c : cases) {
    const auto options = parse_token_options(c.text);
    REQUIRE_FALSE(options.has_value());
    CHECK_EQ(options.error().detail, c.says);
  }
}

}  // namespace etcd
