#include "core/etcd/standby/endpoint_probe.h"

#include <array>
#include <utility>

namespace etcd::inline lockstep_internal {
namespace {

constexpr base::Duration kProbeConnectTimeout = std::chrono::seconds(1);
// The socket starts after this time at the latest, so that an address that drops packets costs only one connect timeout.
constexpr base::Duration kProbeSocketDelay = std::chrono::milliseconds(100);
// It is longer than HAProxy's default retries, and shorter than the time for which servers wait for a client's first byte.
constexpr base::Duration kProbeHoldTime = std::chrono::seconds(4);

}  // namespace

EndpointProbe::EndpointProbe(Session& session, const io::Address& address, Origin origin, std::function<void(bool)> on_result)
    : session_(session),
      address_(address),
      origin_(origin),
      on_result_(std::move(on_result)),
      connection_(session.connect(address, {.connect_timeout = kProbeConnectTimeout}, nullptr)) {
  connection_.call_raw(
      kRangePath, empty_read(), [this](const rpc::Status& status, std::string& /*response*/) { on_read(status); },
      2 * kProbeConnectTimeout);
  session_.after(kProbeSocketDelay, [this] {
    if (!connection_.is_connected()) open_socket();
  });
}

void EndpointProbe::on_read(const rpc::Status& status) {
  // A standby from the source's template has the source's IDs and URLs. But only a standby refuses the read like this, even without a login.
  if (is_error(status, ErrorId::standby)) return finish(false);
  if (connection_.is_connected()) {
    if (origin_ == Origin::named) return finish(true);
    return connection_.read_cluster_id([this](std::uint64_t cluster) {
      finish(cluster == 0 ? origin_ != Origin::shared : cluster == session_.state().report().source_cluster());
    });
  }
  if (origin_ == Origin::shared) return finish(false);
  has_read_failed_ = true;
  if (socket_state_ == Socket::alive || socket_state_ == Socket::dead) return finish(socket_state_ == Socket::alive);
  open_socket();
}

void EndpointProbe::open_socket() {
  if (connection_.is_closed() || socket_state_ != Socket::unused) return;
  socket_state_ = Socket::connecting;
  socket_ = session_.context.world.network.connect({address_.host, address_.port}, *this);
  session_.after(kProbeConnectTimeout, [this] {
    if (socket_state_ == Socket::connecting) close_socket(Socket::dead);
  });
  session_.after(kProbeHoldTime, [this] {
    if (socket_state_ == Socket::open) close_socket(Socket::alive);
  });
}

void EndpointProbe::on_writable() { socket_state_ = Socket::open; }

void EndpointProbe::on_readable() {
  std::array<std::byte, 1> byte{};
  const io::ReadResult result = socket_->read(byte);
  if (result.count > 0 || result.finished) close_socket(result.count > 0 ? Socket::alive : Socket::dead);
}

void EndpointProbe::close_socket(Socket result) {
  socket_state_ = result;
  socket_.reset();
  if (has_read_failed_) finish(result == Socket::alive);
}

void EndpointProbe::finish(bool is_alive) {
  if (connection_.is_closed()) return;  // the session is over
  connection_.close();
  socket_.reset();
  on_result_(is_alive);
}

}  // namespace etcd
