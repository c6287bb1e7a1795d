#include "io/real/tls/openssl_session.h"

#include <openssl/err.h>

#include <algorithm>
#include <cstring>
#include <ctime>
#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "io/real/tls/chain.h"
#include "io/real/tls/error_text.h"
#include "io/real/tls/machine_names.h"
#include "io/real/tls/pem.h"

namespace io::real::tls::inline lockstep_internal {

struct OpensslSession::Pipe {
  static OpensslSession& of(BIO* bio) { return *static_cast<OpensslSession*>(BIO_get_data(bio)); }

  static int read(BIO* bio, char* into, int size) {
    OpensslSession& session = of(bio);
    BIO_clear_retry_flags(bio);
    const auto room = static_cast<std::size_t>(size);
    if (const std::string_view kept = std::string_view(session.kept_).substr(session.kept_taken_); !kept.empty()) {
      const std::size_t count = kept.copy(into, room);
      session.kept_taken_ += count;
      if (session.kept_taken_ == session.kept_.size()) {
        base::release(session.kept_);
        session.kept_taken_ = 0;
      }
      return static_cast<int>(count);
    }
    if (!session.arrived_.empty()) {
      const std::size_t count = session.arrived_.copy(into, room);
      session.arrived_.remove_prefix(count);
      return static_cast<int>(count);
    }
    if (session.wire_ != nullptr && !session.is_wire_over_) {
      const ReadResult result = session.wire_->read(std::as_writable_bytes(std::span(into, room)));
      session.is_wire_over_ = result.finished;
      if (result.count > 0) return static_cast<int>(result.count);
    }
    if (session.is_wire_over_) return 0;
    BIO_set_retry_read(bio);
    return -1;
  }

  static int write(BIO* bio, const char* data, int size) {
    of(bio).output_.append(data, static_cast<std::size_t>(size));
    return size;
  }

  static long control(BIO* bio, int command, long /*number*/, void* /*pointer*/) {
    if (command == BIO_CTRL_FLUSH) return 1;
    return command == BIO_CTRL_EOF && of(bio).is_wire_over_ ? 1 : 0;
  }

  static const BIO_METHOD* method() {
    static BIO_METHOD* const kMethod = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "lockstep stream");
      ASSERT(made != nullptr);
      BIO_meth_set_read(made, &read);
      BIO_meth_set_write(made, &write);
      BIO_meth_set_ctrl(made, &control);
      return made;
    }();
    return kMethod;
  }
};

OpensslSession::OpensslSession(const ContextPtr& context, const Settings& settings)
    : admission_(settings.admission), closes_at_expiry_(settings.closes_at_expiry) {
  begin(context);
  SSL_set_accept_state(ssl_.get());
}

OpensslSession::OpensslSession(const ContextPtr& context, Admission admission, const std::string& host)
    : admission_(std::move(admission)), host_(canonical_host(host)) {
  begin(context);
  SSL_set_connect_state(ssl_.get());
  // A literal address must not be sent as a server name (RFC 6066 §3).
  if (!is_literal_address(host_)) SSL_set_tlsext_host_name(ssl_.get(), host_.c_str());
}

// OpenSSL keeps its own reference to the context.
void OpensslSession::begin(const ContextPtr& context) {
  ssl_.reset(SSL_new(context.get()));
  ASSERT(ssl_ != nullptr);
  SSL_set_app_data(ssl_.get(), this);
  BIO* const pipe = BIO_new(Pipe::method());
  ASSERT(pipe != nullptr);
  BIO_set_data(pipe, this);
  BIO_set_init(pipe, 1);
  SSL_set_bio(ssl_.get(), pipe, pipe);
}

void OpensslSession::fail() {
  failure_ = is_wire_over_ && ERR_peek_error() == 0 ? "EOF" : failure_text(refusal_);
  ERR_clear_error();
}

// --- the handshake -------------------------------------------------------------------------------------

OpensslSession::Step OpensslSession::handshake(std::string_view arrived) {
  ERR_clear_error();
  arrived_ = arrived;
  const int result = SSL_do_handshake(ssl_.get());
  kept_.append(std::exchange(arrived_, {}));
  if (result == 1) {
    if (const X509* const certificate = SSL_get0_peer_certificate(ssl_.get())) peer_ = parse(*certificate);
    if (closes_at_expiry_ && is_verified_) lifetime_ = time_until_expiry();
    return Step::done;
  }
  if (const int why = SSL_get_error(ssl_.get(), result); why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) return Step::more;
  fail();
  return Step::failed;
}

int OpensslSession::verify(X509_STORE_CTX* store, void* /*argument*/) {
  const void* const ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
  return static_cast<OpensslSession*>(SSL_get_app_data(static_cast<const SSL*>(ssl)))->check(*store);
}

int OpensslSession::check(X509_STORE_CTX& store) {
  const bool is_dialling = SSL_is_server(ssl_.get()) == 0;
  if (is_dialling) hide_key_usage(*X509_STORE_CTX_get0_cert(&store));
  if (SSL_get_verify_mode(ssl_.get()) == SSL_VERIFY_NONE) return 1;
  if (const std::optional<Rejection> why = verify_chain(store, is_dialling ? Usage::server_auth : Usage::client_auth)) {
    refusal_ = "tls: failed to verify certificate: " + why->text;
    X509_STORE_CTX_set_error(&store, why->reason);
    return 0;
  }
  const Certificate certificate = parse(*X509_STORE_CTX_get0_cert(&store));
  base::Status fits = is_dialling ? check_host(certificate, host_) : base::Status();
  if (!fits) refusal_ = "tls: failed to verify certificate: " + fits.error().detail;
  if (fits) {
    fits = admit(certificate, admission_);
    if (!fits) refusal_ = fits.error().detail;
  }
  is_verified_ = fits.has_value();
  if (!is_verified_) X509_STORE_CTX_set_error(&store, X509_V_ERR_CERT_REJECTED);
  return is_verified_ ? 1 : 0;
}

std::vector<std::string> OpensslSession::serials() const {
  std::vector<std::string> serials;
  if (const X509* const own = SSL_get0_peer_certificate(ssl_.get())) serials.push_back(serial_text(*X509_get0_serialNumber(own)));
  // On the server side this chain lacks the client's own certificate.
  const STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) serials.push_back(serial_text(*X509_get0_serialNumber(sk_X509_value(chain, i))));
  return serials;
}

std::vector<Validity> OpensslSession::validities() const {
  std::vector<Validity> validities;
  const X509* const own = SSL_get0_peer_certificate(ssl_.get());
  if (own != nullptr) validities.push_back(validity_of(*own));
  const STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    if (const X509* const one = sk_X509_value(chain, i); own == nullptr || X509_cmp(one, own) != 0) validities.push_back(validity_of(*one));
  }
  return validities;
}

// A certificate that has already expired is no part of the verified chain, unless it is the client's own.
base::Duration OpensslSession::time_until_expiry() const {
  constexpr std::int64_t kSecondsMax = std::int64_t{50} * 365 * 86400;  // the year 9999 does not fit into a duration
  const std::int64_t now = std::time(nullptr);
  const std::vector<Validity> sent = validities();
  std::int64_t seconds = std::min(sent.front().ends - now, kSecondsMax);
  for (const Validity& validity : sent) {
    if (validity.ends >= now) seconds = std::min(seconds, validity.ends - now);
  }
  return std::chrono::seconds(seconds);
}

std::string OpensslSession::server_name() const {
  const char* const name = SSL_get_servername(ssl_.get(), TLSEXT_NAMETYPE_host_name);
  return name == nullptr ? "" : name;
}

// --- after it ------------------------------------------------------------------------------------------

OpensslSession::Taken OpensslSession::read(std::span<std::byte> into) {
  using Then = Taken::Then;
  Taken taken;
  while (taken.count < into.size()) {
    ERR_clear_error();
    std::size_t count = 0;
    const int result = SSL_read_ex(ssl_.get(), into.data() + taken.count, into.size() - taken.count, &count);
    if (result == 1) {
      taken.count += count;
      continue;
    }
    switch (SSL_get_error(ssl_.get(), result)) {
      case SSL_ERROR_WANT_READ:
      case SSL_ERROR_WANT_WRITE: taken.then = Then::wait; return taken;
      case SSL_ERROR_ZERO_RETURN: taken.then = Then::end; return taken;
      default:
        fail();
        taken.then = Then::failed;
        return taken;
    }
  }
  taken.then = Then::more;
  return taken;
}

bool OpensslSession::has_input() const { return kept_taken_ < kept_.size() || SSL_has_pending(ssl_.get()) == 1; }

bool OpensslSession::write(std::span<const std::byte> data) {
  while (!data.empty()) {
    ERR_clear_error();
    std::size_t count = 0;
    if (SSL_write_ex(ssl_.get(), data.data(), data.size(), &count) != 1) {
      fail();
      return false;
    }
    data = data.subspan(count);
  }
  return true;
}

void OpensslSession::finish() {
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

}  // namespace io::real::tls
