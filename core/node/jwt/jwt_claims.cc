#include "core/node/jwt/jwt_claims.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/rpc/base64.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::size_t kTokenBytesMax = 16U << 10U;  // all metadata of a request is limited to 64 KB
constexpr std::int64_t kJwtSecond = 1'000'000'000;
constexpr std::int64_t kJwtSecondsMax = INT64_MAX / kJwtSecond;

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
    constexpr auto kMax = static_cast<double>(kJwtSecondsMax);
    seconds = static_cast<std::int64_t>(std::clamp(found->get<double>(), -kMax, kMax));
  } else if (found->is_number_unsigned()) {
    seconds = static_cast<std::int64_t>(std::min(found->get<std::uint64_t>(), static_cast<std::uint64_t>(kJwtSecondsMax)));
  } else {
    seconds = std::max(found->get<std::int64_t>(), -kJwtSecondsMax);
  }
  return base::WallTime{seconds * kJwtSecond};
}

// No extension is implemented, so a token that demands one is invalid (RFC 7515 §4.1.11).
bool is_supported_header(const nlohmann::json& header, const JwtMethod& method) {
  if (header.is_discarded() || header.contains("crit")) return false;
  const auto name = header.find("alg");
  return name != header.end() && name->is_string() && name->get_ref<const std::string&>() == method.name;
}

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

base::Result<const JwtMethod*> require_jwt_method(std::string_view name) {
  if (const JwtMethod* const method = find_jwt_method(name)) return method;
  return base::fail(
      base::Code::invalid,
      "sign-method `" + std::string(name) +
          "` is not supported; use one of RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA, HS256, HS384, HS512");
}

// The claims are parsed only after the signature is verified.
std::optional<base::WallTime> verify_jwt(const JwtMethod& method, EVP_PKEY& key, std::string_view token, base::WallTime now,
                                         nlohmann::json& claims) {
  if (token.size() > kTokenBytesMax || std::count(token.begin(), token.end(), '.') != 2) return std::nullopt;
  const std::size_t header_size = token.find('.');
  const std::size_t text_size = token.rfind('.');
  if (!is_supported_header(object_of(token.substr(0, header_size)), method)) return std::nullopt;
  const std::optional<std::string> signature = from_url_base64(token.substr(text_size + 1));
  if (!signature || !is_jwt_signature(method, key, token.substr(0, text_size), *signature)) return std::nullopt;
  claims = object_of(token.substr(header_size + 1, text_size - header_size - 1));
  if (claims.is_discarded()) return std::nullopt;
  const std::optional<base::WallTime> expires = time_in(claims, "exp", {INT64_MAX});
  const std::optional<base::WallTime> begins = time_in(claims, "nbf", {INT64_MIN});
  if (!expires || !begins || now >= *expires || now < *begins) return std::nullopt;
  return expires;
}

}  // namespace node
