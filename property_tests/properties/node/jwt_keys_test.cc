#include <doctest/doctest.h>

#include "core/etcd/auth/jwt.h"
#include "core/etcd/auth/jwt_samples.h"
#include "core/node/jwt/jwt_keys.h"

namespace etcd {
namespace {

// The text as saved with Windows line ends.
std::string with_crlf(std::string_view text) {
  std::string saved;
  for (const char c : text) saved += c == '\n' ? std::string("\r\n") : std::string(1, c);
  return saved;
}
std::string in_utf16(std::string_view text) {
  std::string saved = "\xFF\xFE";
  for (const char c : text) saved.append(1, c).append(1, '\0');
  return saved;
}
std::string indented(std::string_view text) {
  std::string saved = "    ";
  for (const char c : text) saved += c == '\n' ? std::string(" \n    ") : std::string(1, c);
  return saved;
}

std::string refusal_of(std::string_view method, const JwtKeyFile& private_file, const JwtKeyFile& public_file = {}) {
  const auto keys = read_jwt_keys(*node::find_jwt_method(method), private_file, public_file);
  return keys ? "" : keys.error().detail;
}

}  // namespace

TEST_CASE("key files are accepted in the usual variations") {
  const std::string rsa(samples::kRsaKey), certificate(samples::kRsaCertificate);
  const std::string saved[] = {rsa,
                               rsa.substr(0, rsa.size() - 1),
                               "\xEF\xBB\xBF" + rsa,
                               with_crlf(rsa),
                               "\xEF\xBB\xBF" + with_crlf(rsa),
                               in_utf16(rsa),
                               indented(rsa),
                               "\n\n" + rsa + "\n\n",
                               "Bag Attributes\n    friendlyName: tokens\n" + rsa + "the end\n",
                               certificate + rsa,
                               rsa + certificate,
                               std::string(samples::kRsaPublicKey) + rsa};
  for (const std::string& bytes : saved) {
    CAPTURE(bytes);
    CHECK_EQ(refusal_of("RS256", {"key", bytes}, {"crt", certificate}), "");
    CHECK_EQ(refusal_of("PS512", {"key", bytes}), "");
  }
  for (const std::string_view text : {samples::kRsaCertificate, samples::kRsaPublicKey}) {
    const std::string known(text);
    for (const std::string& bytes : {known, known.substr(0, known.size() - 1), "\xEF\xBB\xBF" + with_crlf(known), in_utf16(known),
                                     "text\n" + indented(known) + "text", rsa + known}) {
      CAPTURE(bytes);
      CHECK_EQ(refusal_of("RS384", {"key", rsa}, {"crt", bytes}), "");
      CHECK_EQ(refusal_of("RS384", {}, {"crt", bytes}), "");
    }
  }
  // What `openssl ecparam -genkey` writes.
  const std::string parameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
  CHECK_EQ(refusal_of("ES256", {"key", parameters + std::string(samples::kEc256Key)}), "");
}

TEST_CASE("unusable keys are rejected at startup") {
  const JwtKeyFile rsa{"rsa.pem", std::string(samples::kRsaKey)}, ec{"ec.pem", std::string(samples::kEc521Key)},
      ed{"ed.pem", std::string(samples::kEd25519Key)}, certificate{"server.crt", std::string(samples::kRsaCertificate)},
      ec_public{"ec.pub", std::string(samples::kEc521PublicKey)};
  CHECK_EQ(refusal_of("RS256", {}), "auth: missing key data");
  CHECK_EQ(refusal_of("HS256", {}, certificate), "auth: missing key data");
  CHECK_EQ(refusal_of("HS256", {"secret", ""}), "auth: missing key data: secret is empty");
  for (const std::string& blank : {std::string("\n"), std::string(" \t\r\n"), std::string("\xff\xfe\r\0\n\0", 6), std::string(32, '\0')}) {
    CHECK_NE(refusal_of("HS256", {"secret", blank}).find("has only white space"), std::string::npos);
  }
  CHECK_EQ(refusal_of("EdDSA", {"none.pem", ""}, {"ed.pub", std::string(samples::kEd25519PublicKey)}),
           "auth: missing key data: none.pem is empty");
  CHECK_EQ(refusal_of("EdDSA", {}, {"ed.pub", std::string(samples::kEd25519PublicKey)}), "");
  CHECK_EQ(refusal_of("ES512", ec, ec_public), "");
  CHECK_EQ(refusal_of("RS256", ec), "ec.pem: the key is not an RSA key, which RS256 needs");
  CHECK_EQ(refusal_of("PS256", ed), "ed.pem: the key is not an RSA key, which PS256 needs");
  CHECK_EQ(refusal_of("EdDSA", rsa), "rsa.pem: the key is not an Ed25519 key, which EdDSA needs");
  CHECK_EQ(refusal_of("ES256", ec), "ec.pem: the key is not an EC key of the curve prime256v1, which ES256 needs");
  CHECK_EQ(refusal_of("ES256", rsa), "rsa.pem: the key is not an EC key of the curve prime256v1, which ES256 needs");
  CHECK_EQ(refusal_of("RS256", rsa, ec_public), "ec.pub: the key is not an RSA key, which RS256 needs");
  CHECK_EQ(refusal_of("RS256", certificate), "server.crt: has no private key that can be read (found a PEM block of type `CERTIFICATE`)");
  CHECK_EQ(refusal_of("RS256", {}, rsa),
           "rsa.pem: has no public key or certificate that can be read (found a PEM block of type `RSA PRIVATE KEY`)");
  CHECK_EQ(refusal_of("RS256", {"x", "secret"}),
           "x: has no PEM block: convert it from DER with `openssl`, save it as UTF-8, or use another file");
  CHECK(refusal_of("RS256", {"x", in_utf16(rsa.bytes) + "\n"}).starts_with("x: begins as UTF-16, but is truncated"));
  CHECK_EQ(refusal_of("RS256", {"x", rsa.bytes.substr(0, 500)}),
           "x: has no private key that can be read (found a PEM block of type `RSA PRIVATE KEY`)");
  // A key of another pair.
  CHECK_EQ(refusal_of("RS256", {"k", std::string(samples::kOtherRsaKey)}, certificate), "auth: public and private keys don't match");
  CHECK_EQ(refusal_of("PS512", {"k", std::string(samples::kOtherRsaKey)}), "k: the key cannot sign with PS512: it is too short or damaged");
  CHECK_EQ(refusal_of("RS256", {"k", std::string(samples::kLockedKey)}),
           "k: the key is protected by a passphrase; remove the passphrase with `openssl pkey`");
}

TEST_CASE("an HMAC secret is the whole file, unchanged") {
  const auto token_with = [](std::string secret) {
    const auto provider = make_jwt_provider({"HS256", {"secret", std::move(secret)}, {}, std::chrono::minutes(5)});
    std::string token;
    CHECK_FALSE((*provider)->issue({"root", 3}, {0}, token).has_value());
    return token;
  };
  CHECK_NE(token_with("secret"), token_with("secret\n"));
  CHECK_NE(token_with("secret"), token_with("\xEF\xBB\xBFsecret"));
  CHECK_NE(token_with(std::string("secret\0a", 8)), token_with(std::string("secret\0b", 8)));
}

TEST_CASE("no other method is known") {
  for (const std::string_view name : {"", "none", "RS999", "rs256", "HS1"}) {
    const auto provider = make_jwt_provider({std::string(name), {"secret", "x"}, {}, std::chrono::minutes(5)});
    REQUIRE_FALSE(provider.has_value());
    CHECK(provider.error().detail.starts_with("auth: invalid auth options: sign-method `" + std::string(name) +
                                              "` is not supported; use one of RS256, "));
  }
}

}  // namespace etcd
