#include "io/real/tls/pem.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/pem_text.h"
#include "core/base/text.h"
#include "core/base/utf8.h"
#include "io/real/tls/certificate_fields.h"
#include "io/real/tls/file_bytes.h"
#include "io/real/tls/machine_names.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

base::Error bad_file(const std::string& file, const std::string& why) { return {base::Code::invalid, file + ": " + why}; }

base::Result<std::string> read_text(const std::string& file) {
  base::Result<std::string> bytes = read_bytes(file);
  if (!bytes) return bytes;
  if (bytes->empty()) return base::fail(bad_file(file, "is empty"));
  return base::pem_lines(*bytes).transform_error([&file](const base::Error& error) { return bad_file(file, error.detail); });
}

// The last one counts if the subject has several.
std::string common_name_of(const X509& certificate) {
  const X509_NAME* const subject = X509_get_subject_name(&certificate);
  std::string name;
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;) {
    unsigned char* utf8 = nullptr;
    const int size = ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    name = size > 0 ? std::string(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size)) : "";
    OPENSSL_free(utf8);
  }
  return name;
}

std::optional<std::string> from_base64(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t'; });
  const std::size_t padding = text.size() - std::min(text.find('='), text.size());
  if (text.empty() || text.size() % 4 != 0 || padding > 2) return std::nullopt;
  std::string bytes(text.size() / 4 * 3, '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()), reinterpret_cast<const unsigned char*>(text.data()),
                                   static_cast<int>(text.size()));
  if (std::cmp_not_equal(size, bytes.size())) return std::nullopt;
  bytes.resize(bytes.size() - padding);
  return bytes;
}

// Takes the next line, without invisible characters at either end, such as the byte order mark of a file that was appended to another.
std::string_view take_line(std::string_view& lines) {
  std::string_view line = lines.substr(0, lines.find('\n'));
  lines.remove_prefix(std::min(line.size() + 1, lines.size()));
  line = base::without_byte_order_mark(line);
  while (!line.empty() && (line.back() <= ' ' || line.back() > '~')) line.remove_suffix(1);
  return line;
}

}  // namespace

// PEM_read_bio is stricter than Go's encoding/pem about line lengths, spaces and headers.
std::vector<PemBlock> pem_blocks(std::string_view lines) {
  constexpr std::string_view kBeginLine = "-----BEGIN ";
  std::vector<PemBlock> blocks;
  std::string end_line;  // empty: between blocks
  std::string body;
  while (!lines.empty()) {
    const std::string_view line = take_line(lines);
    if (line.starts_with(kBeginLine)) {
      const std::string_view rest = line.substr(kBeginLine.size());
      blocks.push_back({rest.substr(0, rest.find('-')), std::nullopt});
      end_line = "-----END " + std::string(rest);
      body.clear();
    } else if (end_line.empty()) {
      continue;
    } else if (line == end_line) {
      blocks.back().der = from_base64(std::exchange(body, {}));
      end_line.clear();
    } else if (body.empty() && line.find(':') != std::string_view::npos) {
      blocks.back().is_encrypted |= line.starts_with("DEK-Info:");
    } else {
      body += line;
    }
  }
  return blocks;
}

base::Result<std::vector<X509Ptr>> read_certificates(const std::string& file) {
  const base::Result<std::string> text = read_text(file);
  if (!text) return base::fail(text.error());
  std::vector<X509Ptr> certificates;
  for (const PemBlock& block : pem_blocks(*text)) {
    if (!block.label.ends_with("CERTIFICATE")) continue;
    const std::string der = block.der.value_or("");
    const auto* const begin = reinterpret_cast<const unsigned char*>(der.data());
    const unsigned char* end = begin;
    X509Ptr certificate(d2i_X509(nullptr, &end, static_cast<long>(der.size())));
    ERR_clear_error();
    const bool is_whole = certificate && end == begin + der.size();
    // OpenSSL's trust settings follow the certificate. They may forbid its use, so it does not count.
    if (certificate && !is_whole && block.label == "TRUSTED CERTIFICATE") continue;
    if (!is_whole) return base::fail(bad_file(file, "certificate " + std::to_string(certificates.size() + 1) + " is corrupt or truncated"));
    certificates.push_back(std::move(certificate));
  }
  if (certificates.empty()) return base::fail(bad_file(file, base::pem_lacks(*text, "certificate")));
  return certificates;
}

base::Result<KeyPtr> read_key(const std::string& file) {
  const base::Result<std::string> text = read_text(file);
  if (!text) return base::fail(text.error());
  for (const PemBlock& block : pem_blocks(*text)) {
    if (!block.label.ends_with("PRIVATE KEY") || !block.der) continue;
    if (block.is_encrypted || block.label == "ENCRYPTED PRIVATE KEY") {
      return base::fail(bad_file(file, "the key has a passphrase: remove it with `openssl pkey`"));
    }
    const auto* at = reinterpret_cast<const unsigned char*>(block.der->data());
    KeyPtr key(d2i_AutoPrivateKey(nullptr, &at, static_cast<long>(block.der->size())));
    ERR_clear_error();
    if (key) return key;
    break;
  }
  return base::fail(bad_file(file, base::pem_lacks(*text, "private key that can be read")));
}

void hide_key_usage(X509& leaf) {
  const int at = X509_get_ext_by_NID(&leaf, NID_key_usage, -1);
  const EVP_PKEY* const key = X509_get0_pubkey(&leaf);
  if (at < 0 || key == nullptr || EVP_PKEY_get_base_id(key) != EVP_PKEY_EC) return;
  const std::unique_ptr<ASN1_BIT_STRING, Free<&ASN1_BIT_STRING_free>> bits(
      static_cast<ASN1_BIT_STRING*>(X509V3_EXT_d2i(X509_get_ext(&leaf, at))));
  if (!bits || ASN1_BIT_STRING_get_bit(bits.get(), 0) != 0) return;
  const std::unique_ptr<X509_EXTENSION, Free<&X509_EXTENSION_free>> extension(X509_delete_ext(&leaf, at));
  X509_check_purpose(&leaf, -1, 0);  // fills the cache of extensions that libssl reads
  ASSERT(X509_add_ext(&leaf, extension.get(), at) == 1);
}

std::string serial_text(const ASN1_INTEGER& serial) {
  const std::unique_ptr<BIGNUM, Free<&BN_free>> number(ASN1_INTEGER_to_BN(&serial, nullptr));
  char* const digits = number ? BN_bn2hex(number.get()) : nullptr;
  std::string text = digits == nullptr ? "" : digits;
  OPENSSL_free(digits);
  const bool is_negative = text.starts_with('-');
  text.erase(0, std::min(text.find_first_not_of("-0"), text.size()));
  return (is_negative ? "-" : "") + (text.empty() ? "0" : base::lower(text));
}

Certificate parse(const X509& certificate) {
  Certificate parsed;
  parsed.common_name = common_name_of(certificate);
  if (base::Result<CertificateFields> fields = decode_fields(certificate)) {
    parsed.dns_names = std::move(fields->names.dns);
    for (const std::string& ip : fields->names.ips) parsed.ip_addresses.push_back(ip_text(ip));
  }
  parsed.serial = serial_text(*X509_get0_serialNumber(&certificate));
  return parsed;
}

Validity validity_of(const X509& certificate) {
  const auto seconds = [](const ASN1_TIME* time) -> std::int64_t {
    std::tm parts{};
    return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
  };
  return {common_name_of(certificate), seconds(X509_get0_notBefore(&certificate)), seconds(X509_get0_notAfter(&certificate))};
}

}  // namespace io::real::tls
