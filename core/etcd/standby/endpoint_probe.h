// core/etcd/standby/endpoint_probe.h: finds out whether a member of the source may be alive at one address.
//
// It first sends a read. If it cannot even connect for that, the member may still run: with a certificate that the standby does not trust,
// with another scheme, or suspended. So a plain TCP connection that sends nothing decides. A server keeps such a connection open, whereas
// a proxy without a server behind it closes it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "core/etcd/standby/session.h"

namespace etcd::inline lockstep_internal {

class EndpointProbe final : private io::StreamHandler {
 public:
  // Why the address is probed.
  enum class Origin : std::uint8_t {
    named,       // it is in --standby-source
    advertised,  // the source advertises it. From here it may lead to an unrelated cluster, as localhost does
    shared,      // the standby advertises it too, and listens there. It counts only if the source identifies itself
  };

  // `on_result` is called at most once, on a later turn. Requires: this object lives until the session is over.
  EndpointProbe(Session& session, const io::Address& address, Origin origin, std::function<void(bool is_alive)> on_result);
  EndpointProbe(const EndpointProbe&) = delete;
  EndpointProbe& operator=(const EndpointProbe&) = delete;
  ~EndpointProbe() = default;

 private:
  enum class Socket : std::uint8_t { unused, connecting, open, alive, dead };

  void on_read(const rpc::Status& status);
  void open_socket();
  void on_writable() override;
  void on_readable() override;
  void on_closed(const base::Error& /*why*/) override { close_socket(Socket::dead); }
  void close_socket(Socket result);
  void finish(bool is_alive);

  Session& session_;
  const io::Address address_;
  const Origin origin_;
  const std::function<void(bool)> on_result_;
  Connection& connection_;  // closed once there is a result
  bool has_read_failed_ = false;
  Socket socket_state_ = Socket::unused;
  std::unique_ptr<io::Stream> socket_;
};

}  // namespace etcd
