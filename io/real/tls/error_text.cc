#include "io/real/tls/error_text.h"

#include <openssl/err.h>

#include <ctime>

#include "core/base/format.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

std::string time_text(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return "?";
  return base::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}Z", 1900 + parts.tm_year, 1 + parts.tm_mon, parts.tm_mday, parts.tm_hour,
                      parts.tm_min, parts.tm_sec);
}

// OpenSSL reads a null time as the present.
std::string now_text() { return time_text(nullptr); }

}  // namespace

std::string alert_text(int alert) {
  switch (alert) {
    case SSL3_AD_CLOSE_NOTIFY: return "close notify";
    case SSL3_AD_UNEXPECTED_MESSAGE: return "unexpected message";
    case SSL3_AD_BAD_RECORD_MAC: return "bad record MAC";
    case SSL3_AD_HANDSHAKE_FAILURE: return "handshake failure";
    case SSL3_AD_BAD_CERTIFICATE: return "bad certificate";
    case SSL3_AD_UNSUPPORTED_CERTIFICATE: return "unsupported certificate";
    case SSL3_AD_CERTIFICATE_REVOKED: return "revoked certificate";
    case SSL3_AD_CERTIFICATE_EXPIRED: return "expired certificate";
    case SSL3_AD_CERTIFICATE_UNKNOWN: return "unknown certificate";
    case SSL3_AD_ILLEGAL_PARAMETER: return "illegal parameter";
    case TLS1_AD_UNKNOWN_CA: return "unknown certificate authority";
    case TLS1_AD_ACCESS_DENIED: return "access denied";
    case TLS1_AD_DECODE_ERROR: return "error decoding message";
    case TLS1_AD_DECRYPT_ERROR: return "error decrypting message";
    case TLS1_AD_PROTOCOL_VERSION: return "protocol version not supported";
    case TLS1_AD_INSUFFICIENT_SECURITY: return "insufficient security level";
    case TLS1_AD_INTERNAL_ERROR: return "internal error";
    case TLS1_AD_USER_CANCELLED: return "user canceled";
    case TLS1_AD_NO_RENEGOTIATION: return "no renegotiation";
    case TLS13_AD_MISSING_EXTENSION: return "missing extension";
    case TLS1_AD_UNSUPPORTED_EXTENSION: return "unsupported extension";
    case TLS1_AD_UNRECOGNIZED_NAME: return "unrecognized name";
    case TLS13_AD_CERTIFICATE_REQUIRED: return "certificate required";
    case TLS1_AD_NO_APPLICATION_PROTOCOL: return "no application protocol";
    default: return "alert(" + std::to_string(alert) + ")";
  }
}

std::string failure_text(const std::string& refusal) {
  const unsigned long error = ERR_peek_error();
  if (ERR_GET_LIB(error) != ERR_LIB_SSL) return refusal.empty() ? "tls: the connection is broken" : refusal;
  const int reason = ERR_GET_REASON(error);
  if (reason >= SSL_AD_REASON_OFFSET) return "remote error: tls: " + alert_text(reason - SSL_AD_REASON_OFFSET);
  switch (reason) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED: return refusal;
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return "tls: client didn't provide a certificate";
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_UNKNOWN_PROTOCOL:
    case SSL_R_BAD_RECORD_TYPE: return "tls: first record does not look like a TLS handshake";
    case SSL_R_UNSUPPORTED_PROTOCOL: return "tls: the remote side offered only unsupported TLS versions";
    case SSL_R_NO_SHARED_CIPHER: return "tls: no cipher suite supported by both client and server";
    case SSL_R_NO_APPLICATION_PROTOCOL: return "tls: client requested unsupported application protocols";
    default: break;
  }
  const char* const text = ERR_reason_error_string(error);
  return std::string("tls: ") + (text == nullptr ? "unknown error" : text);
}

std::string validity_text(bool is_over, const X509& certificate) {
  return "x509: certificate has expired or is not yet valid: current time " + now_text() +
         (is_over ? " is after " + time_text(X509_get0_notAfter(&certificate))
                  : " is before " + time_text(X509_get0_notBefore(&certificate)));
}

}  // namespace io::real::tls
