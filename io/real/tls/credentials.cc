#include "io/real/tls/credentials.h"

#include <openssl/err.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "io/real/errors.h"
#include "io/real/tls/certificate_fields.h"
#include "io/real/tls/error_text.h"
#include "io/real/tls/machine_names.h"
#include "io/real/tls/openssl_session.h"
#include "io/real/tls/pem.h"
#include "io/real/tls/revocations.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

// The default cipher suites for TLS 1.2. All of them use ECDHE, for forward secrecy.
constexpr std::string_view kUsualSuites = "ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES";
// verify_chain() judges the keys and signatures of certificates. A higher level would also judge those that no path needs, such as a
// cross-certificate with SHA-1 in this member's own chain.
constexpr std::string_view kSecurityLevel = "@SECLEVEL=0";
// Handshakes may use these signature schemes, as in Go. The security level alone would allow SHA-1.
constexpr const char* kSignatureSchemes =
    "ECDSA+SHA256:ECDSA+SHA384:ECDSA+SHA512:ed25519:rsa_pss_rsae_sha256:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512:RSA+SHA256:RSA+SHA384:RSA+SHA512";
constexpr long kChainBytesMax = 256L << 10U;  // as in Go
// The ciphertext read in one call; a record has up to 16 KiB.
constexpr std::size_t kReadBytes = 64U << 10U;

base::Error broken(std::string what) {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  return {base::Code::invalid, std::move(what) + (reason == nullptr ? "" : std::string(": ") + reason)};
}

// Selects HTTP/2, or no protocol for an HTTP/1 client (behaviour reference §10.1).
int choose_protocol(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* chosen_size, const unsigned char* offered,
                    unsigned int offered_size, void* /*argument*/) {
  const std::string_view offer(reinterpret_cast<const char*>(offered), offered_size);
  bool is_http1 = false;
  for (std::size_t at = 0; at < offer.size();) {
    const auto size = static_cast<std::size_t>(offered[at]);
    const std::string_view protocol = offer.substr(at + 1, size);
    if (protocol == "h2") {
      *chosen = offered + at + 1;
      *chosen_size = static_cast<unsigned char>(size);
      return SSL_TLSEXT_ERR_OK;
    }
    is_http1 = is_http1 || protocol == "http/1.1";
    at += 1 + size;
  }
  return is_http1 ? SSL_TLSEXT_ERR_NOACK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

void set_versions(SSL_CTX& context, const Settings& settings) {
  ASSERT(SSL_CTX_set_min_proto_version(&context, settings.allows_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION) == 1);
  ASSERT(SSL_CTX_set_max_proto_version(&context, settings.allows_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION) == 1);
}

// Sessions are never resumed: that would skip the check of the certificate, which may have been revoked.
void set_session_options(SSL_CTX& context) {
  SSL_CTX_set_options(&context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_session_cache_mode(&context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(&context, 0);
  SSL_CTX_set_mode(&context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_max_cert_list(&context, kChainBytesMax);
  SSL_CTX_set_read_ahead(&context, 1);
  SSL_CTX_set_default_read_buffer_len(&context, kReadBytes);
}

base::Status check_fields(const X509& certificate, const std::string& file, std::size_t index) {
  const base::Result<CertificateFields> fields = decode_fields(certificate);
  ERR_clear_error();
  if (fields) return {};
  return base::fail(base::Code::invalid,
                    file + ": certificate " + std::to_string(index + 1) + " must be replaced: " + fields.error().detail);
}

base::Result<std::vector<X509Ptr>> read_authorities(const std::string& file) {
  base::Result<std::vector<X509Ptr>> certificates = read_certificates(file);
  for (std::size_t i = 0; certificates && i < certificates->size(); ++i) {
    if (base::Status checked = check_fields(*(*certificates)[i], file, i); !checked) return base::fail(checked.error());
  }
  return certificates;
}

Settings with_canonical_hosts(Settings settings) {
  for (std::string& host : settings.admission.host_names) host = canonical_host(host);
  return settings;
}

}  // namespace

Credentials::Credentials(Settings settings) : settings_(with_canonical_hosts(std::move(settings))) {}

base::Status Credentials::check() {
  Complaints complaints;
  for (const Role role : {Role::accepting, Role::dialling}) {
    if (base::Result<ContextPtr> made = context(role, complaints); !made) return base::fail(made.error());
  }
  return check_revoked({});
}

Credentials::Stamp Credentials::stamp_of(const std::vector<std::string>& files) {
  Stamp stamp;
  for (const std::string& file : files) {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) return {};
    stamp.insert(stamp.end(), {static_cast<std::int64_t>(status.st_dev), static_cast<std::int64_t>(status.st_ino), status.st_size,
                               status.st_mtim.tv_sec, status.st_mtim.tv_nsec, status.st_ctim.tv_sec, status.st_ctim.tv_nsec});
  }
  return stamp;
}

base::Result<Credentials::Shown> Credentials::read_shown(const KeyPair& files) {
  base::Result<std::vector<X509Ptr>> chain = read_certificates(files.certificate_file);
  if (!chain) return base::fail(chain.error());
  X509& leaf = *chain->front();
  if (base::Status checked = check_fields(leaf, files.certificate_file, 0); !checked) return base::fail(checked.error());
  if (!is_signing_key(X509_get0_pubkey(&leaf))) {
    return base::fail(base::Code::invalid, files.certificate_file + ": unsupported public key: " + std::string(kSigningKeys));
  }
  hide_key_usage(leaf);
  base::Result<KeyPtr> key = read_key(files.key_file);
  if (!key) return base::fail(key.error());
  if (X509_check_private_key(&leaf, key->get()) != 1) {
    ERR_clear_error();
    return base::fail(base::Code::invalid,
                      "tls: private key does not match public key: " + files.key_file + " is not the key of " + files.certificate_file);
  }
  return Shown{std::move(*chain), std::move(*key)};
}

template <typename T, typename Read>
base::Result<std::shared_ptr<const T>> Credentials::refresh(Kept<T>& kept, const std::vector<std::string>& files, const Read& read,
                                                            std::string_view message, Complaints& complaints) {
  Stamp stamp = stamp_of(files);  // taken before reading, so a concurrent write causes another reload
  if (kept.value != nullptr && stamp == kept.stamp) return kept.value;
  base::Result<T> found = read();
  if (found) {
    kept = {std::move(stamp), std::make_shared<const T>(std::move(*found))};
  } else {
    if (kept.value == nullptr) return base::fail(found.error());
    complaints.push_back({found.error().code == base::Code::not_found ? "failed to find peer cert files" : message, found.error().detail});
  }
  return kept.value;
}

base::Result<ContextPtr> Credentials::context(Role role, Complaints& complaints) {
  const std::scoped_lock lock(mutex_);
  const bool is_special = role == Role::dialling && settings_.dialling.is_given();
  const KeyPair& files = is_special ? settings_.dialling : settings_.own;
  std::shared_ptr<const Shown> shown;
  if (files.is_given()) {
    base::Result<std::shared_ptr<const Shown>> found = refresh(
        is_special ? for_dialling_ : own_, {files.certificate_file, files.key_file}, [&] { return read_shown(files); },
        "failed to create peer certificate", complaints);
    if (!found) return base::fail(found.error());
    shown = std::move(*found);
  }
  std::shared_ptr<const Authorities> authorities;
  if (!settings_.trusted_ca_file.empty()) {
    base::Result<std::shared_ptr<const Authorities>> found = refresh(
        authorities_, {settings_.trusted_ca_file}, [this] { return read_authorities(settings_.trusted_ca_file); },
        "failed to reload the trusted CA file", complaints);
    if (!found) return base::fail(found.error());
    authorities = std::move(*found);
  }
  Made& made = role == Role::accepting ? accepting_ : dialling_;
  if (made.context != nullptr && made.shown == shown && made.authorities == authorities) return made.context;
  base::Result<ContextPtr> context = make(role, shown.get(), authorities.get());
  if (context) made = {std::move(shown), std::move(authorities), *context};
  return context;
}

base::Result<ContextPtr> Credentials::make(Role role, const Shown* shown, const Authorities* authorities) const {
  ERR_clear_error();
  const bool is_accepting = role == Role::accepting;
  ContextPtr context(SSL_CTX_new(is_accepting ? TLS_server_method() : TLS_client_method()), &SSL_CTX_free);
  if (context == nullptr) return base::fail(broken("cannot create an OpenSSL context"));
  set_versions(*context, settings_);
  set_session_options(*context);
  const std::string suites =
      (settings_.cipher_suites.empty() ? std::string(kUsualSuites) : settings_.cipher_suites) + ":" + std::string(kSecurityLevel);
  if (SSL_CTX_set_cipher_list(context.get(), suites.c_str()) != 1) return base::fail(broken("OpenSSL rejected the cipher suites"));
  if (SSL_CTX_set1_sigalgs_list(context.get(), kSignatureSchemes) != 1) return base::fail(broken("OpenSSL rejected the signature schemes"));

  if (shown != nullptr) {
    bool is_taken = SSL_CTX_use_certificate(context.get(), shown->chain.front().get()) == 1;
    for (std::size_t i = 1; i < shown->chain.size(); ++i)
      is_taken = is_taken && SSL_CTX_add1_chain_cert(context.get(), shown->chain[i].get()) == 1;
    if (!is_taken || SSL_CTX_use_PrivateKey(context.get(), shown->key.get()) != 1)
      return base::fail(broken("OpenSSL rejected the certificate or its key"));
  }
  const bool demands = is_accepting ? settings_.demands_certificates || authorities != nullptr : settings_.verifies_dialled;
  if (authorities != nullptr) {
    X509_STORE* const store = SSL_CTX_get_cert_store(context.get());
    for (const X509Ptr& authority : *authorities) ASSERT(X509_STORE_add_cert(store, authority.get()) == 1);
    // Clients use the names of these CAs to choose their certificate.
    if (is_accepting) {
      for (const X509Ptr& authority : *authorities) SSL_CTX_add_client_CA(context.get(), authority.get());
    }
  } else if (demands) {
    SSL_CTX_set_default_verify_paths(context.get());
  }
  SSL_CTX_set_cert_verify_callback(context.get(), &OpensslSession::verify, nullptr);
  if (is_accepting) {
    SSL_CTX_set_alpn_select_cb(context.get(), &choose_protocol, nullptr);
    SSL_CTX_set_verify(context.get(), demands ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_NONE, nullptr);
  } else {
    // Send only the certificate file, as Go does. A CA that OpenSSL added could share its serial number with an entry of the server's CRL.
    SSL_CTX_set_mode(context.get(), SSL_MODE_NO_AUTO_CHAIN);
    constexpr std::array<unsigned char, 3> kHttp2 = {2, 'h', '2'};
    if (settings_.offers_http2) ASSERT(SSL_CTX_set_alpn_protos(context.get(), kHttp2.data(), kHttp2.size()) == 0);
    SSL_CTX_set_verify(context.get(), demands ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  }
  ERR_clear_error();
  return context;
}

base::Result<std::unique_ptr<io::tls::Session>> Credentials::accept(Complaints& complaints) {
  const base::Result<ContextPtr> context = for_accepting(complaints);
  if (!context) return base::fail(context.error());
  return std::make_unique<OpensslSession>(*context, settings_);
}

base::Result<std::unique_ptr<io::tls::Session>> Credentials::dial(const std::string& host, Complaints& complaints) {
  const base::Result<ContextPtr> context = for_dialling(complaints);
  if (!context) return base::fail(context.error());
  return std::make_unique<OpensslSession>(*context, settings_.admission, settings_.dialled_name.empty() ? host : settings_.dialled_name);
}

base::Status Credentials::let_in(const io::tls::Session& session, const std::string& caller) {
  // All sessions of these credentials are OpensslSessions.
  if (base::Status known = check_revoked(static_cast<const OpensslSession&>(session).serials()); !known) return known;
  if (!settings_.checks_callers || !session.is_verified()) return {};
  MachineNames names;
  return check_caller(session.peer(), caller, names);
}

base::Status Credentials::check_revoked(const std::vector<std::string>& serials) {
  if (settings_.revocation_file.empty()) return {};
  const std::scoped_lock lock(mutex_);
  const Stamp stamp = stamp_of({settings_.revocation_file});
  if (stamp != revoked_stamp_ || stamp.empty()) {
    base::Result<std::set<std::string>> read = read_revoked(settings_.revocation_file);
    if (!read) {
      revoked_stamp_ = {};
      return base::fail(read.error());
    }
    revoked_ = std::move(*read);
    revoked_stamp_ = stamp;
  }
  for (const std::string& serial : serials) {
    if (revoked_.count(serial) > 0) return base::fail(base::Code::invalid, "transport: certificate serial " + serial + " revoked");
  }
  return {};
}

}  // namespace io::real::tls
