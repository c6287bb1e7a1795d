#include "core/node/jwt/jwt_keys.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/pem_text.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::string_view kMissingKey = "auth: missing key data";
constexpr std::string_view kKeysDiffer = "auth: public and private keys don't match";

struct FreeBio {
  void operator()(BIO* bio) const { BIO_free_all(bio); }
};
using PemSource = std::unique_ptr<BIO, FreeBio>;

base::Error bad_key_file(const JwtKeyFile& file, const std::string& why) { return {base::Code::invalid, file.name + ": " + why}; }

int refuse_passphrase(char* /*into*/, int /*size*/, int /*is_writing*/, void* was_asked) {
  *static_cast<bool*>(was_asked) = true;
  return -1;
}

base::Result<JwtKey> read_private_key(const JwtKeyFile& file) {
  const base::Result<std::string> lines = base::pem_lines(file.bytes);
  if (!lines) return base::fail(bad_key_file(file, lines.error().detail));
  const PemSource in(BIO_new_mem_buf(lines->data(), static_cast<int>(lines->size())));
  bool is_locked = false;
  JwtKey key(PEM_read_bio_PrivateKey(in.get(), nullptr, &refuse_passphrase, &is_locked));
  ERR_clear_error();
  if (key != nullptr) return key;
  if (is_locked) return base::fail(bad_key_file(file, "the key is protected by a passphrase; remove the passphrase with `openssl pkey`"));
  return base::fail(bad_key_file(file, base::pem_lacks(*lines, "private key that can be read")));
}

// Returns null unless a PEM block of this kind contains a public key.
JwtKey public_key_in(std::string_view kind, const unsigned char* bytes, long size) {
  if (kind == PEM_STRING_PUBLIC) return JwtKey(d2i_PUBKEY(nullptr, &bytes, size));
  if (kind == PEM_STRING_RSA_PUBLIC) return JwtKey(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &bytes, size));
  if (kind != PEM_STRING_X509 && kind != PEM_STRING_X509_OLD && kind != PEM_STRING_X509_TRUSTED) return nullptr;
  X509* const certificate = d2i_X509(nullptr, &bytes, size);
  JwtKey key(certificate == nullptr ? nullptr : X509_get_pubkey(certificate));
  X509_free(certificate);
  return key;
}

base::Result<JwtKey> read_public_key(const JwtKeyFile& file) {
  const base::Result<std::string> lines = base::pem_lines(file.bytes);
  if (!lines) return base::fail(bad_key_file(file, lines.error().detail));
  const PemSource in(BIO_new_mem_buf(lines->data(), static_cast<int>(lines->size())));
  JwtKey key;
  char* kind = nullptr;
  char* header = nullptr;
  unsigned char* bytes = nullptr;
  long size = 0;
  while (key == nullptr && PEM_read_bio(in.get(), &kind, &header, &bytes, &size) == 1) {
    key = public_key_in(kind, bytes, size);
    OPENSSL_free(kind);
    OPENSSL_free(header);
    OPENSSL_clear_free(bytes, static_cast<std::size_t>(size));  // it may be a private key
  }
  ERR_clear_error();
  if (key != nullptr) return key;
  return base::fail(bad_key_file(file, base::pem_lacks(*lines, "public key or certificate that can be read")));
}

// Returns an empty string if the key fits the method.
std::string why_it_does_not_fit(const JwtMethod& method, const EVP_PKEY& key) {
  const int kind = EVP_PKEY_get_base_id(&key);
  const std::string name(method.name);
  switch (method.family) {
    case JwtFamily::secret: return "";
    case JwtFamily::rsa:
    case JwtFamily::rsa_pss: return kind == EVP_PKEY_RSA ? "" : "the key is not an RSA key, which " + name + " needs";
    case JwtFamily::edwards: return kind == EVP_PKEY_ED25519 ? "" : "the key is not an Ed25519 key, which " + name + " needs";
    case JwtFamily::curve: break;
  }
  std::array<char, 64> curve{};
  if (kind == EVP_PKEY_EC && EVP_PKEY_get_group_name(&key, curve.data(), curve.size(), nullptr) == 1 && curve.data() == method.curve)
    return "";
  return "the key is not an EC key of the curve " + std::string(method.curve) + ", which " + name + " needs";
}

bool is_able_to_sign(const JwtMethod& method, EVP_PKEY& key) {
  constexpr std::string_view kAnything = "anything";
  const std::optional<std::string> signature = jwt_signature(method, key, kAnything);
  return signature && is_jwt_signature(method, key, kAnything, *signature);
}

JwtKeys secret_of(const JwtKeyFile& file) {
  const auto* const bytes = reinterpret_cast<const unsigned char*>(file.bytes.data());
  return {JwtKey(EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nullptr, bytes, file.bytes.size())), true};
}

}  // namespace

base::Result<JwtKeys> read_jwt_keys(const JwtMethod& method, const JwtKeyFile& private_file, const JwtKeyFile& public_file) {
  for (const JwtKeyFile* const file : {&private_file, &public_file}) {
    if (!file->name.empty() && file->bytes.empty())
      return base::fail(base::Code::invalid, std::string(kMissingKey) + ": " + file->name + " is empty");
  }
  const bool is_secret = method.family == JwtFamily::secret;
  if (private_file.bytes.empty() && (is_secret || public_file.bytes.empty()))
    return base::fail(base::Code::invalid, std::string(kMissingKey));
  if (is_secret && secret_size(private_file.bytes) == 0) {
    return base::fail(base::Code::invalid, std::string(kMissingKey) + ": the secret in " + private_file.name +
                                               " has only white space or zeros; create one with `openssl rand -hex 32`");
  }
  if (is_secret) return secret_of(private_file);
  JwtKeys keys;
  if (!private_file.bytes.empty()) {
    base::Result<JwtKey> key = read_private_key(private_file);
    if (!key) return base::fail(key.error());
    if (const std::string why = why_it_does_not_fit(method, **key); !why.empty()) return base::fail(bad_key_file(private_file, why));
    if (!is_able_to_sign(method, **key)) {
      return base::fail(
          bad_key_file(private_file, "the key cannot sign with " + std::string(method.name) + ": it is too short or damaged"));
    }
    keys = {std::move(*key), true};
  }
  if (public_file.bytes.empty()) return keys;
  base::Result<JwtKey> key = read_public_key(public_file);
  if (!key) return base::fail(key.error());
  if (const std::string why = why_it_does_not_fit(method, **key); !why.empty()) return base::fail(bad_key_file(public_file, why));
  if (!keys.can_sign) return JwtKeys{std::move(*key), false};
  if (EVP_PKEY_eq(keys.key.get(), key->get()) != 1) return base::fail(base::Code::invalid, std::string(kKeysDiffer));
  return keys;
}

std::size_t secret_size(std::string_view bytes) {
  for (const std::string_view mark : {"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"}) {
    if (bytes.starts_with(mark)) bytes.remove_prefix(mark.size());
  }
  const auto counts = [](char byte) { return byte != '\0' && byte != ' ' && (byte < '\t' || byte > '\r'); };
  return static_cast<std::size_t>(std::count_if(bytes.begin(), bytes.end(), counts));
}

std::string weak_secret_warning(const JwtMethod& method, const JwtKeyFile& file) {
  constexpr std::size_t kSecretBytesMin = 32;  // RFC 7518 §3.2, for HS256
  if (method.family != JwtFamily::secret) return {};
  const bool is_short = file.bytes.size() < kSecretBytesMin || secret_size(file.bytes) < kSecretBytesMin * 3 / 4;
  const bool is_public = file.bytes.find("-----BEGIN ") != std::string::npos && file.bytes.find("PRIVATE KEY") == std::string::npos;
  if (!is_short && !is_public) return {};
  return "the JWT secret in " + file.name + (is_public ? " is a public key or a certificate" : " is shorter than 32 bytes") +
         ", so a client may be able to forge tokens; create one with `openssl rand -hex 32`";
}

}  // namespace node
