// io/real/tls/openssl_session.h: implements io::tls::Session (io/tls/session.h) with OpenSSL.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/real/tls/openssl.h"
#include "io/real/tls/pem.h"
#include "io/real/tls/settings.h"
#include "io/tls/session.h"

namespace io::real::tls::inline lockstep_internal {

class OpensslSession final : public io::tls::Session {
 public:
  // Creates the session of an accepted connection.
  OpensslSession(const ContextPtr& context, const Settings& settings);
  // Creates the session of a dialled connection. The server's certificate must be valid for `host`.
  OpensslSession(const ContextPtr& context, Admission admission, const std::string& host);
  OpensslSession(const OpensslSession&) = delete;
  OpensslSession& operator=(const OpensslSession&) = delete;

  Step handshake(std::string_view arrived) override;
  void attach(Stream& wire) override { wire_ = &wire; }
  Taken read(std::span<std::byte> into) override;
  bool has_input() const override;
  bool write(std::span<const std::byte> data) override;
  void finish() override;
  const Certificate& peer() const override { return peer_; }
  bool is_verified() const override { return is_verified_; }
  std::string server_name() const override;

  std::vector<std::string> serials() const;  // returns one for each certificate that the peer has sent
  std::vector<Validity> validities() const;  // returns them for the same certificates, the leaf first

  // OpenSSL's callback for verifying the remote side's certificate.
  static int verify(X509_STORE_CTX* store, void* argument);

 private:
  struct Pipe;  // OpenSSL's view of input and output

  void begin(const ContextPtr& context);
  int check(X509_STORE_CTX& store);
  void fail();
  base::Duration time_until_expiry() const;

  const Admission admission_;
  const std::string host_;  // empty: accepted
  const bool closes_at_expiry_ = false;
  SslPtr ssl_;
  Stream* wire_ = nullptr;
  std::string_view arrived_;  // during a step
  std::string kept_;          // bytes that arrived with the end of the handshake
  std::size_t kept_taken_ = 0;
  bool is_wire_over_ = false;
  std::string refusal_;  // what was wrong with the certificate
  Certificate peer_;
  bool is_verified_ = false;
};

}  // namespace io::real::tls
