#include "io/real/tls/revocations.h"

#include <openssl/err.h>

#include <algorithm>
#include <memory>
#include <string_view>

#include "core/base/pem_text.h"
#include "io/real/tls/file_bytes.h"
#include "io/real/tls/openssl.h"
#include "io/real/tls/pem.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

// Removes one CRL from the front of `der` and adds its serial numbers. False: `der` does not begin with a CRL.
bool take_crl(std::string_view& der, std::set<std::string>& serials) {
  const auto* const begin = reinterpret_cast<const unsigned char*>(der.data());
  const unsigned char* end = begin;
  const std::unique_ptr<X509_CRL, Free<&X509_CRL_free>> list(d2i_X509_CRL(nullptr, &end, static_cast<long>(der.size())));
  ERR_clear_error();
  if (!list) return false;
  der.remove_prefix(static_cast<std::size_t>(end - begin));
  STACK_OF(X509_REVOKED)* const revoked = X509_CRL_get_REVOKED(list.get());
  for (int i = 0; i < sk_X509_REVOKED_num(revoked); ++i) {
    const std::string serial = serial_text(*X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(revoked, i)));
    serials.insert(serial.substr(serial.starts_with('-') ? 1 : 0));  // etcd ignores the sign
  }
  return true;
}

}  // namespace

base::Result<std::set<std::string>> read_revoked(const std::string& file) {
  const base::Result<std::string> bytes = read_bytes(file);
  if (!bytes) return base::fail(bytes.error());
  std::set<std::string> serials;
  std::size_t count = 0;
  const auto damaged = [&] {
    return base::fail(base::Code::invalid, file + ": certificate revocation list " + std::to_string(count + 1) +
                                               " is missing, corrupt or truncated: expected CRLs in DER, or in PEM with one text encoding");
  };
  std::string_view rest = *bytes;
  for (; take_crl(rest, serials); ++count) rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n"), rest.size()));
  const bool is_der_cut_off = count > 0 && rest.starts_with('\x30');

  const base::Result<std::string> lines = base::pem_lines(rest);
  if (!lines) return base::fail(base::Code::invalid, file + ": " + lines.error().detail);
  std::size_t markers = 0;
  for (const PemBlock& block : pem_blocks(*lines)) {
    if (!block.der) return damaged();
    if (block.label != "X509 CRL") continue;
    std::string_view der = *block.der;
    if (!take_crl(der, serials) || !der.empty()) return damaged();
    ++count;
    markers += 2;
  }
  // A CRL that is skipped would admit revoked clients. So the remaining text must have no trace of one: no other BEGIN or END line, and no
  // OID tag, which is in every CRL in DER and in no text.
  std::string narrow(rest);
  std::erase(narrow, '\0');  // The file may mix UTF-16 and UTF-8.
  for (std::size_t at = 0; (at = narrow.find(" CRL-----", at)) != std::string::npos; ++at) --markers;
  if (count == 0 || is_der_cut_off || markers != 0 || rest.find('\x06') != std::string_view::npos) return damaged();
  return serials;
}

}  // namespace io::real::tls
