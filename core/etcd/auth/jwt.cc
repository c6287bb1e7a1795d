#include "core/etcd/auth/jwt.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/etcd/errors.h"
#include "core/rpc/base64.h"

namespace etcd {

namespace {

constexpr std::size_t kTokenBytesMax = 16U << 10U;  // all metadata of a request is limited to 64 KB
constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::int64_t kSecondsMax = INT64_MAX / kSecond;

// Returns a discarded value if the part is not valid.
nlohmann::json object_of(std::string_view part) {
  const std::optional<std::string> text = from_url_base64(part);
  if (!text) return nlohmann::json(nlohmann::json::value_t::discarded);
  nlohmann::json object = nlohmann::json::parse(*text, nullptr, false);
  return object.is_object() ? std::move(object) : nlohmann::json(nlohmann::json::value_t::discarded);
}

// Reads a time in seconds. Returns `missing` if the claim is absent or 0, and nullopt if it is not a number.
std::optional<base::WallTime> time_in(const nlohmann::json& claims, const char* name, base::WallTime missing) {
  const auto found = claims.find(name);
  if (found == claims.end() || *found == 0) return missing;
  if (!found->is_number()) return std::nullopt;
  std::int64_t seconds = 0;
  if (found->is_number_float()) {
    constexpr auto kMax = static_cast<double>(kSecondsMax);
    seconds = static_cast<std::int64_t>(std::clamp(found->get<double>(), -kMax, kMax));
  } else if (found->is_number_unsigned()) {
    seconds = static_cast<std::int64_t>(std::min(found->get<std::uint64_t>(), static_cast<std::uint64_t>(kSecondsMax)));
  } else {
    seconds = std::max(found->get<std::int64_t>(), -kSecondsMax);
  }
  return base::WallTime{seconds * kSecond};
}

// Other programs write 7 as 7.0.
std::optional<std::uint64_t> revision_in(const nlohmann::json& claims) {
  const auto found = claims.find("revision");
  if (found == claims.end()) return std::nullopt;
  if (found->is_number_unsigned()) return found->get<std::uint64_t>();
  constexpr double kExactMax = 9007199254740992.0;
  if (!found->is_number_float() || !(found->get<double>() >= 0 && found->get<double>() <= kExactMax)) return std::nullopt;
  return static_cast<std::uint64_t>(found->get<double>());
}

class JwtProvider final : public TokenProvider {
 public:
  JwtProvider(const JwtMethod& method, JwtKeys keys, base::Duration ttl) : method_(method), keys_(std::move(keys)), ttl_(ttl) {}

  std::optional<ErrorId> issue(const node::Credential& credential, base::WallTime now, std::string& token) const override {
    if (!keys_.can_sign) return ErrorId::verify_only_key;
    const nlohmann::json header = {{"alg", method_.name}, {"typ", "JWT"}};
    const nlohmann::json claims = {
        {"username", credential.user}, {"revision", credential.auth_revision}, {"exp", (now.nanoseconds + ttl_.count()) / kSecond}};
    std::string text = url_base64(header.dump()) + "." + url_base64(claims.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    const std::optional<std::string> signature = jwt_signature(method_, *keys_.key, text);
    if (!signature) return ErrorId::auth_failed;
    token = std::move(text) + "." + url_base64(*signature);
    return std::nullopt;
  }

  // The claims are parsed only after the signature is verified.
  std::optional<TokenClaims> read(std::string_view token, base::WallTime now) const override {
    if (token.size() > kTokenBytesMax || std::count(token.begin(), token.end(), '.') != 2) return std::nullopt;
    const std::size_t header_size = token.find('.');
    const std::size_t text_size = token.rfind('.');
    if (!is_of_our_method(object_of(token.substr(0, header_size)))) return std::nullopt;
    const std::optional<std::string> signature = from_url_base64(token.substr(text_size + 1));
    if (!signature || !is_jwt_signature(method_, *keys_.key, token.substr(0, text_size), *signature)) return std::nullopt;
    return claims_of(object_of(token.substr(header_size + 1, text_size - header_size - 1)), now);
  }

 private:
  bool is_of_our_method(const nlohmann::json& header) const {
    if (header.is_discarded()) return false;
    const auto method = header.find("alg");
    return method != header.end() && method->is_string() && method->get_ref<const std::string&>() == method_.name;
  }

  static std::optional<TokenClaims> claims_of(const nlohmann::json& claims, base::WallTime now) {
    if (claims.is_discarded()) return std::nullopt;
    const std::optional<base::WallTime> expires = time_in(claims, "exp", {INT64_MAX});
    const std::optional<base::WallTime> begins = time_in(claims, "nbf", {INT64_MIN});
    if (!expires || !begins || now >= *expires || now < *begins) return std::nullopt;
    const auto user = claims.find("username");
    const std::optional<std::uint64_t> revision = revision_in(claims);
    if (user == claims.end() || !user->is_string() || !revision) return std::nullopt;
    return TokenClaims{{user->get<std::string>(), *revision}, *expires};
  }

  const JwtMethod& method_;
  const JwtKeys keys_;
  const base::Duration ttl_;
};

}  // namespace

std::string url_base64(std::string_view bytes) {
  std::string text = rpc::base64_encode(bytes);
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return text;
}

std::optional<std::string> from_url_base64(std::string_view url_text) {
  if (url_text.find_first_of("+/=") != std::string_view::npos) return std::nullopt;
  std::string text(url_text);
  std::replace(text.begin(), text.end(), '-', '+');
  std::replace(text.begin(), text.end(), '_', '/');
  return rpc::base64_decode(text);
}

base::Result<std::shared_ptr<const TokenProvider>> make_jwt_provider(const JwtOptions& options) {
  const JwtMethod* const method = find_jwt_method(options.method);
  if (method == nullptr) {
    return base::fail(
        base::Code::invalid,
        std::string(kInvalidAuthOptions) + ": sign-method `" + options.method +
            "` is not supported; use one of RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA, HS256, HS384, HS512");
  }
  base::Result<JwtKeys> keys = read_jwt_keys(*method, options.private_key, options.public_key);
  if (!keys) return base::fail(keys.error());
  constexpr base::Duration kTtlMax = std::chrono::hours(100 * 365 * 24);  // keeps the expiry time from overflowing
  return std::make_shared<JwtProvider>(*method, std::move(*keys), std::clamp(options.ttl, -kTtlMax, kTtlMax));
}

}  // namespace etcd
