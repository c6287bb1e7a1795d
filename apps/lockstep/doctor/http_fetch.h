// apps/lockstep/doctor/http_fetch.h: fetches one HTTP endpoint of a member, and records the member's clock and certificates.
//
//   connecting -> receiving -> over
//
// It uses HTTP/1.0, where the response ends when the connection closes.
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

// A parsed HTTP response.
struct HttpResult {
  int status = 0;  // 0: not an HTTP response
  std::string body;
  std::optional<std::int64_t> date;  // seconds since 1970
};
HttpResult parse_http_response(std::string_view answer);

class HttpFetch final : private io::StreamHandler, private io::tls::HandshakeListener {
 public:
  // Starts connecting immediately. `world` has no TLS; for a TLS address, `secure` provides the OpenSSL credentials. Both must outlive this
  // object.
  HttpFetch(const io::World& world, io::tls::Side& secure, const io::Address& address, std::string_view path);

  bool is_over() const { return is_over_; }
  // Whether the server accepted the connection.
  bool is_connected() const { return is_connected_ || (handshake_ != nullptr && handshake_->session() != nullptr); }
  // Requires: is_over().
  const HttpResult& page() const { return page_; }
  const std::string& failure() const { return failure_; }  // empty on success
  // How far the server's clock is ahead of the local one, in seconds. The Date header has a resolution of one second.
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
  std::string request_;  // the unsent part of the request
  std::string received_;
  std::unique_ptr<io::tls::Handshake> handshake_;  // null without TLS, or after it has become the stream
  std::unique_ptr<io::Stream> stream_;
  bool is_connected_ = false;
  bool is_over_ = false;
  std::string failure_;
  HttpResult page_;
  std::optional<double> clock_offset_;
  std::vector<io::real::tls::Validity> certificates_;
};

}  // namespace lockstep
