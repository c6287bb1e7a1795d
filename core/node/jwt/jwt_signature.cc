#include "core/node/jwt/jwt_signature.h"

#include <openssl/bn.h>
#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rsa.h>

#include <algorithm>

namespace node::inline lockstep_internal {

namespace {

constexpr JwtMethod kJwtMethods[] = {
    {"HS256", JwtFamily::secret, &EVP_sha256, "", 0},
    {"HS384", JwtFamily::secret, &EVP_sha384, "", 0},
    {"HS512", JwtFamily::secret, &EVP_sha512, "", 0},
    {"RS256", JwtFamily::rsa, &EVP_sha256, "", 0},
    {"RS384", JwtFamily::rsa, &EVP_sha384, "", 0},
    {"RS512", JwtFamily::rsa, &EVP_sha512, "", 0},
    {"PS256", JwtFamily::rsa_pss, &EVP_sha256, "", 0},
    {"PS384", JwtFamily::rsa_pss, &EVP_sha384, "", 0},
    {"PS512", JwtFamily::rsa_pss, &EVP_sha512, "", 0},
    {"ES256", JwtFamily::curve, &EVP_sha256, "prime256v1", 32},
    {"ES384", JwtFamily::curve, &EVP_sha384, "secp384r1", 48},
    {"ES512", JwtFamily::curve, &EVP_sha512, "secp521r1", 66},
    {"EdDSA", JwtFamily::edwards, nullptr, "", 0},
};

struct FreeOfOpenSsl {
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  void operator()(ECDSA_SIG* signature) const { ECDSA_SIG_free(signature); }
  void operator()(BIGNUM* number) const { BN_free(number); }
};
template <typename T>
using Owned = std::unique_ptr<T, FreeOfOpenSsl>;

// Clears OpenSSL's per-thread error queue, because TLS connections on this thread would take our errors for their own.
struct OwnErrors {
  OwnErrors() = default;
  OwnErrors(const OwnErrors&) = delete;
  OwnErrors& operator=(const OwnErrors&) = delete;
  ~OwnErrors() { ERR_clear_error(); }
};

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }
unsigned char* bytes_of(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

// etcd accepts a salt of any length, and signs with one as long as the hash.
bool set_padding(const JwtMethod& method, EVP_PKEY_CTX* parameters, int salt_length) {
  if (method.family != JwtFamily::rsa_pss) return true;
  return EVP_PKEY_CTX_set_rsa_padding(parameters, RSA_PKCS1_PSS_PADDING) == 1 &&
         EVP_PKEY_CTX_set_rsa_pss_saltlen(parameters, salt_length) == 1;
}

std::optional<std::string> sign(const JwtMethod& method, EVP_PKEY& key, std::string_view text) {
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* parameters = nullptr;
  const EVP_MD* const digest = method.digest == nullptr ? nullptr : method.digest();
  if (EVP_DigestSignInit(context.get(), &parameters, digest, nullptr, &key) != 1) return std::nullopt;
  if (!set_padding(method, parameters, RSA_PSS_SALTLEN_DIGEST)) return std::nullopt;
  std::size_t size = 0;
  if (EVP_DigestSign(context.get(), nullptr, &size, bytes_of(text), text.size()) != 1) return std::nullopt;
  std::string signature(size, '\0');
  if (EVP_DigestSign(context.get(), bytes_of(signature), &size, bytes_of(text), text.size()) != 1) return std::nullopt;
  signature.resize(size);
  return signature;
}

// Converts an ECDSA signature from OpenSSL's DER form to the JWT form, which concatenates the two numbers.
std::optional<std::string> unwrap(const JwtMethod& method, std::string_view wrapped) {
  const unsigned char* begin = bytes_of(wrapped);
  const Owned<ECDSA_SIG> numbers(d2i_ECDSA_SIG(nullptr, &begin, static_cast<long>(wrapped.size())));
  if (numbers == nullptr) return std::nullopt;
  std::string signature(2 * method.number_bytes, '\0');
  const int size = static_cast<int>(method.number_bytes);
  unsigned char* const into = bytes_of(signature);
  if (BN_bn2binpad(ECDSA_SIG_get0_r(numbers.get()), into, size) != size) return std::nullopt;
  if (BN_bn2binpad(ECDSA_SIG_get0_s(numbers.get()), into + size, size) != size) return std::nullopt;
  return signature;
}

std::optional<std::string> wrap(const JwtMethod& method, std::string_view signature) {
  if (signature.size() != 2 * method.number_bytes) return std::nullopt;
  const int size = static_cast<int>(method.number_bytes);
  Owned<BIGNUM> r(BN_bin2bn(bytes_of(signature), size, nullptr));
  Owned<BIGNUM> s(BN_bin2bn(bytes_of(signature) + size, size, nullptr));
  const Owned<ECDSA_SIG> numbers(ECDSA_SIG_new());
  if (r == nullptr || s == nullptr || ECDSA_SIG_set0(numbers.get(), r.get(), s.get()) != 1) return std::nullopt;
  static_cast<void>(r.release());  // the signature owns both numbers
  static_cast<void>(s.release());
  const int wrapped_size = i2d_ECDSA_SIG(numbers.get(), nullptr);
  if (wrapped_size <= 0) return std::nullopt;
  std::string wrapped(static_cast<std::size_t>(wrapped_size), '\0');
  unsigned char* into = bytes_of(wrapped);
  i2d_ECDSA_SIG(numbers.get(), &into);
  return wrapped;
}

}  // namespace

const JwtMethod* find_jwt_method(std::string_view name) {
  const auto* const found =
      std::find_if(std::begin(kJwtMethods), std::end(kJwtMethods), [name](const JwtMethod& each) { return each.name == name; });
  return found == std::end(kJwtMethods) ? nullptr : found;
}

std::optional<std::string> jwt_signature(const JwtMethod& method, EVP_PKEY& key, std::string_view text) {
  const OwnErrors errors;
  std::optional<std::string> signature = sign(method, key, text);
  if (signature && method.family == JwtFamily::curve) return unwrap(method, *signature);
  return signature;
}

bool is_jwt_signature(const JwtMethod& method, EVP_PKEY& key, std::string_view text, std::string_view signature) {
  const OwnErrors errors;
  if (method.family == JwtFamily::secret) {
    const std::optional<std::string> own = sign(method, key, text);
    return own && own->size() == signature.size() && CRYPTO_memcmp(own->data(), signature.data(), signature.size()) == 0;
  }
  std::optional<std::string> wrapped;
  if (method.family == JwtFamily::curve) {
    wrapped = wrap(method, signature);
    if (!wrapped) return false;
    signature = *wrapped;
  }
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* parameters = nullptr;
  const EVP_MD* const digest = method.digest == nullptr ? nullptr : method.digest();
  if (EVP_DigestVerifyInit(context.get(), &parameters, digest, nullptr, &key) != 1) return false;
  if (!set_padding(method, parameters, RSA_PSS_SALTLEN_AUTO)) return false;
  return EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(), bytes_of(text), text.size()) == 1;
}

}  // namespace node
