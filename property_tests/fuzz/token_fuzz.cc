// Fuzzes tokens from clients, claims that are validly signed, and key files.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/assert.h"
#include "core/etcd/auth/jwt.h"
#include "core/rpc/base64.h"

namespace {

constexpr base::WallTime kNow{1'800'000'000'000'000'000};

std::string url_text(std::string_view bytes) {
  std::string text = rpc::base64_encode(bytes);
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return text;
}

// The header, a line end, and the claims; signed.
void check_signed(std::string_view bytes, const etcd::TokenProvider& provider) {
  static const node::JwtMethod& method = *node::find_jwt_method("HS256");
  static const node::JwtKeys keys = std::move(*node::read_jwt_keys(method, {"secret", "secret"}, {}));
  const std::size_t end = bytes.find('\n');
  if (end == std::string_view::npos) return;
  const std::string text = url_text(bytes.substr(0, end)) + "." + url_text(bytes.substr(end + 1));
  const std::string token = text + "." + url_text(*node::jwt_signature(method, *keys.key, text));
  const std::optional<etcd::TokenClaims> claims = provider.read(token, kNow);
  if (!claims) return;
  ASSERT(claims->expires > kNow);
  // A new token for the same user must have the same claims.
  std::string own;
  ASSERT(!provider.issue(claims->credential, kNow, own));
  const std::optional<etcd::TokenClaims> again = provider.read(own, kNow);
  ASSERT(again || own.size() > token.size());  // too long
  if (again) ASSERT(again->credential == claims->credential);
}

void check_key_file(const std::string& bytes) {
  for (const std::string_view name : {"RS256", "ES256", "EdDSA"}) {
    const node::JwtMethod& method = *node::find_jwt_method(name);
    const auto private_keys = node::read_jwt_keys(method, {"file", bytes}, {});
    ASSERT(private_keys ? private_keys->can_sign : !private_keys.error().detail.empty());
    const auto public_keys = node::read_jwt_keys(method, {}, {"file", bytes});
    ASSERT(public_keys ? !public_keys->can_sign : !public_keys.error().detail.empty());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::shared_ptr<const etcd::TokenProvider> provider =
      *etcd::make_jwt_provider({"HS256", {"secret", "secret"}, {}, std::chrono::minutes(5)});
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  static_cast<void>(provider->read(bytes, kNow));
  check_signed(bytes, *provider);
  check_key_file(std::string(bytes));
  return 0;
}
