#include "apps/lockstep/doctor/http_fetch.h"

#include <array>
#include <chrono>
#include <sstream>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/number.h"
#include "io/real/tls/openssl_session.h"
#include "io/tls/secure_stream.h"

namespace lockstep {

namespace {

constexpr std::size_t kPageBytesMax = 64U << 20U;

// `Mon, 21 Dec 2026 02:57:48 GMT`
std::optional<std::int64_t> date_in(std::string_view head) {
  for (const std::string_view name : {"\r\nDate: ", "\r\ndate: "}) {
    const std::size_t at = head.find(name);
    if (at == std::string_view::npos) continue;
    std::istringstream text(std::string(head.substr(at + name.size())));
    std::chrono::sys_seconds date;
    if (text >> std::chrono::parse("%a, %d %b %Y %T GMT", date)) return date.time_since_epoch().count();
  }
  return std::nullopt;
}

}  // namespace

HttpResult parse_http_response(std::string_view answer) {
  constexpr std::string_view kBegin = "HTTP/1.";
  constexpr std::string_view kHeadEnd = "\r\n\r\n";
  const std::size_t head_end = answer.find(kHeadEnd);
  const std::size_t status_at = kBegin.size() + 2;
  if (!answer.starts_with(kBegin) || head_end == std::string_view::npos || head_end < status_at + 3) return {};
  HttpResult page;
  page.status = base::leading_number<int>(answer.substr(status_at, 3)).value_or(0);
  page.body = answer.substr(head_end + kHeadEnd.size());
  page.date = date_in(answer.substr(0, head_end + 2));
  return page;
}

HttpFetch::HttpFetch(const io::World& world, io::tls::Side& secure, const io::Address& address, std::string_view path) : world_(world) {
  const std::string host = io::is_unix_socket(address) ? "localhost" : io::to_text(address);
  request_.append("GET ").append(path).append(" HTTP/1.0\r\nHost: ").append(host).append("\r\n\r\n");
  const io::Address plain{address.host, address.port};
  if (address.security == io::Security::none) {
    stream_ = world_.network.connect(plain, *this);
  } else {
    io::tls::HandshakeListener& listener = *this;
    handshake_ = std::make_unique<io::tls::Handshake>(secure, world_.network, plain, listener);
  }
}

void HttpFetch::on_secured() {
  is_connected_ = true;
  std::unique_ptr<io::tls::Session> session = handshake_->take_session();
  certificates_ = static_cast<const io::real::tls::OpensslSession&>(*session).validities();
  stream_ = std::make_unique<io::tls::SecureStream>(world_.loop, world_.clock, handshake_->take_stream(), std::move(session));
  stream_->set_handler(*this);
  on_writable();
}

void HttpFetch::on_writable() {
  is_connected_ = true;
  if (!request_.empty() && !is_over_) request_.erase(0, stream_->write(base::as_bytes(request_)));
}

void HttpFetch::on_readable() {
  if (is_over_) return stream_->pause_reading(true);
  std::array<char, 64U << 10U> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init): it is read into
  const io::ReadResult result = stream_->read(std::as_writable_bytes(std::span(buffer)));
  received_.append(buffer.data(), result.count);
  if (received_.size() > kPageBytesMax) return end("the HTTP response is larger than 64 MiB");
  if (result.finished) finish();
}

// A server may reset the connection after it has sent the whole response.
void HttpFetch::on_closed(const base::Error& why) {
  if (is_over_) return;
  if (parse_http_response(received_).status == 0) return end(why.detail);
  finish();
}

void HttpFetch::finish() {
  page_ = parse_http_response(received_);
  if (page_.status == 0) return end("no HTTP response");
  if (page_.date) {
    constexpr double kHalfSecond = 0.5;  // the average error of a truncated timestamp
    clock_offset_ = static_cast<double>(*page_.date) + kHalfSecond - static_cast<double>(world_.clock.wall_now().nanoseconds) / 1e9;
  }
  end(page_.status == 200 ? "" : "HTTP status " + std::to_string(page_.status));
}

void HttpFetch::end(std::string failure) {
  if (std::exchange(is_over_, true)) return;
  failure_ = std::move(failure);
}

}  // namespace lockstep
