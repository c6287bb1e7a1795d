#include "sim/etcd/auth/signed_tokens.h"

#include <doctest/doctest.h>

#include <chrono>

namespace sim::etcd {

TEST_CASE("a JWT is deterministic and carries its claims, and every forgery of it is rejected") {
  constexpr base::WallTime kNow{100'500'000'000};
  CHECK(make_signer(Signing::none, {}) == nullptr);
  CHECK_FALSE(claims_in("abcdefghijklmnop.17").has_value());
  for (const Signing signing : {Signing::hs256, Signing::ed25519}) {
    const auto signer = make_signer(signing, std::chrono::seconds(3));
    std::string token;
    std::string again;
    REQUIRE_FALSE(signer->issue({"u1", 7}, kNow, token).has_value());
    REQUIRE_FALSE(make_signer(signing, std::chrono::seconds(3))->issue({"u1", 7}, kNow, again).has_value());
    CHECK_EQ(token, again);
    const ::etcd::TokenClaims claims = claims_in(token).value_or(::etcd::TokenClaims());
    CHECK(claims.credential == ::etcd::Credential{"u1", 7});
    CHECK_EQ(claims.expires.nanoseconds, 103'000'000'000);
    CHECK(signer->read(token, kNow).has_value());
    for (std::uint64_t which = 0; which < 5; ++which) CHECK_FALSE(signer->read(forged(token, which), kNow).has_value());
  }
}

}  // namespace sim::etcd
