// apps/lockstep/doctor/http_fetch.h: one page of a member, and what comes with it: its clock, and its certificates.
//
//   connecting -> receiving -> over
//
// By HTTP/1.0, since there the end of the connection is that of the page.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/network.h"
#include "io/real/tls/pem.h"
#include "io/tls/handshake.h"
#include "io/world.h"

namespace lockstep {

// An answer as it came.
struct HttpResult {
  int status = 0;  // 0: this is none
  std::string body;
  std::optional<std::int64_t> date;  // seconds since 1970
};
HttpResult page_in(std::string_view answer);

class HttpFetch final : private io::StreamHandler, private io::tls::HandshakeListener {
 public:
  // Reaches out at once. `world` knows no TLS; where the address wants it, `secure` has the certificates, which are OpenSSL's. Both outlive it.
  HttpFetch(const io::World& world, io::tls::Side& secure, const io::Address& address, std::string_view path);

  bool is_over() const { return is_over_; }
  // The other side has taken the connection.
  bool is_connected() const { return is_connected_ || (handshake_ != nullptr && handshake_->session() != nullptr); }
  // Requires: is_over().
  const HttpResult& page() const { return page_; }
  const std::string& failure() const { return failure_; }  // empty: there is a page
  // How far its clock is ahead of the one here, in seconds. A second is the smallest that it tells.
  std::optional<double> clock_offset() const { return clock_offset_; }
  const std::vector<io::real::tls::Validity>& certificates() const { return certificates_; }

 private:
  void on_readable() override;
  void on_writable() override;
  void on_closed(const base::Error& why) override;
  void on_secured() override;
  void on_refused(const base::Error& why) override { end(why.detail); }
  void on_complaint(std::string_view /*message*/, const std::string& /*error*/) override {}
  void finish();
  void end(std::string failure);

  const io::World& world_;
  std::string question_;  // of which this much is not sent yet
  std::string received_;
  std::unique_ptr<io::tls::Handshake> handshake_;  // null: there is none, or it has become the stream
  std::unique_ptr<io::Stream> stream_;
  bool is_connected_ = false;
  bool is_over_ = false;
  std::string failure_;
  HttpResult page_;
  std::optional<double> clock_offset_;
  std::vector<io::real::tls::Validity> certificates_;
};

}  // namespace lockstep
