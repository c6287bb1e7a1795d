// io/real/tls/openssl.h: smart pointers for OpenSSL objects.
#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>
#include <string_view>

namespace io::real::tls::inline lockstep_internal {

template <auto kFree>
struct Free {
  template <typename T>
  void operator()(T* object) const {
    kFree(object);
  }
};

using BioPtr = std::unique_ptr<BIO, Free<&BIO_free_all>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Free<&EVP_PKEY_free>>;
using X509Ptr = std::unique_ptr<X509, Free<&X509_free>>;
using SslPtr = std::unique_ptr<SSL, Free<&SSL_free>>;
using ContextPtr = std::shared_ptr<SSL_CTX>;  // shared by handshakes on several threads

inline std::string_view bytes_of(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)), static_cast<std::size_t>(ASN1_STRING_length(string))};
}
inline std::string_view bytes_of(const ASN1_OBJECT* oid) { return {reinterpret_cast<const char*>(OBJ_get0_data(oid)), OBJ_length(oid)}; }

}  // namespace io::real::tls
