// io/real/listener.h: one listening socket.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <memory>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/clock.h"
#include "io/network.h"
#include "io/observer.h"
#include "io/real/connection_limiter.h"
#include "io/real/descriptor.h"
#include "io/real/loop.h"
#include "io/real/socket_address.h"
#include "io/real/socket_file.h"

namespace io::real::inline lockstep_internal {

// Listening sockets that stay open between two runs of a member. The kernel queues their connections meanwhile.
struct KeptSockets {
  bool is_collecting = false;  // a listener that is destroyed leaves its socket here
  std::multimap<std::string, Descriptor> by_address;
};

class RealListener final : public io::Listener, private Source, private ConnectionSlotListener {
 public:
  // All of them outlive it.
  struct Devices {
    RealLoop& loop;
    io::Clock& clock;
    io::Observer& observer;
    ConnectionLimiter& limiter;
    bool shares_ports = false;  // with other processes that do so as well: each gets some of the connections
    KeptSockets* kept = nullptr;
    bool is_private = false;  // only its owner may use the file of the Unix socket
  };

  // Binds the first of `candidates` that can be had. The error is the last one's and names `address`.
  static base::Result<std::unique_ptr<RealListener>> open(const Devices& devices, const Address& address,
                                                          const std::vector<SocketAddress>& candidates,
                                                          ListenHandler& handler);
  RealListener(const Devices& devices, std::string name, Descriptor socket, SocketFile file, ListenHandler& handler);
  ~RealListener() override;
  Address address() const override;

 private:
  void on_ready(std::uint32_t events) override;
  void on_timer() { listen_again(); }
  void on_slot_free() override { listen_again(); }
  // Others are left to the kernel's backlog meanwhile.
  void pause(std::string_view why);
  void listen_again();

  const Devices devices_;
  const std::string name_;  // the address that was asked for
  RealLoop& loop_;
  ListenHandler& handler_;
  const std::shared_ptr<std::uint64_t> taken_ = std::make_shared<std::uint64_t>(0);  // seats, by its connections
  bool is_short_ = false;  // and the operator was told
  SourceId id_;
  SocketFile file_;  // goes after the socket
  Descriptor socket_;
  Timer timer_{[this] { on_timer(); }};
};

}  // namespace io::real
