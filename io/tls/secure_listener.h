// io/tls/secure_listener.h: a listener that passes on a connection only after a successful TLS handshake.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "io/network.h"
#include "io/tls/handshake.h"
#include "io/world.h"

namespace io::tls::inline lockstep_internal {

class SecureListener final : public Listener, private ListenHandler {
 public:
  // With `also_plain`, a connection that begins with plain HTTP is accepted without TLS (behaviour reference §10.1).
  SecureListener(const World& world, Side& side, Security security, ListenHandler& handler);
  ~SecureListener() override;

  // Listens on world.network.
  base::Status open(const Address& address);
  Address address() const override;

 private:
  class Arrival;

  void on_accept(std::unique_ptr<Stream> stream) override;
  void forget(std::uint64_t number);

  const World& world_;
  Side& side_;
  const Security security_;
  ListenHandler& handler_;
  std::unique_ptr<Listener> listener_;
  std::map<std::uint64_t, std::unique_ptr<Arrival>> arrivals_;  // in order of acceptance
  std::uint64_t next_number_ = 0;
};

}  // namespace io::tls
