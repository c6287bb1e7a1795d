// io/real/tls/pem.h: reads certificates and keys from PEM files, tolerating common variations in format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/certificate.h"
#include "io/real/tls/openssl.h"

namespace io::real::tls::inline lockstep_internal {

struct PemBlock {
  std::string_view label;
  std::optional<std::string> der;  // nullopt: the block is corrupt or truncated
  bool is_encrypted = false;
};
// Splits the result of base::pem_lines() into blocks. Text between blocks is ignored.
std::vector<PemBlock> pem_blocks(std::string_view lines);

// Returns all certificates of the file, at least one, and ignores text between them. An error names the file and what it contains instead.
base::Result<std::vector<X509Ptr>> read_certificates(const std::string& file);
// The first private key: PKCS #1, PKCS #8 or SEC 1, whatever its label says.
base::Result<KeyPtr> read_key(const std::string& file);

// Go's crypto/tls ignores the key usage of a leaf, but with TLS 1.2 libssl refuses an ECDSA server certificate that lacks digitalSignature.
// This hides the extension from libssl, without changing the certificate's encoding. Call it before OpenSSL first inspects the extensions.
void hide_key_usage(X509& leaf);

// Extracts the names and the serial number.
Certificate parse(const X509& certificate);
std::string serial_text(const ASN1_INTEGER& serial);

// The validity period of a certificate, in Unix seconds.
struct Validity {
  std::string name;  // the common name
  std::int64_t begins = 0;
  std::int64_t ends = 0;
};
Validity validity_of(const X509& certificate);

}  // namespace io::real::tls
