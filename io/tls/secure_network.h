// io/tls/secure_network.h: adds TLS to a plain network, for the addresses that request it.
#pragma once

#include <memory>

#include "io/network.h"
#include "io/tls/handshake.h"
#include "io/tls/session.h"
#include "io/world.h"

namespace io::tls::inline lockstep_internal {

class SecureNetwork final : public Network {
 public:
  explicit SecureNetwork(const World& outer) : outer_(outer) {}

  // Call each at most once, before using such an address. Without the call, addresses that request TLS are refused.
  void secure_clients(std::shared_ptr<Trust> trust) { clients_ = std::make_unique<Side>("client", std::move(trust), outer_.workers); }
  void secure_monitors(std::shared_ptr<Trust> trust) { monitors_ = std::make_unique<Side>("metrics", std::move(trust), outer_.workers); }
  void secure_upstream(std::shared_ptr<Trust> trust) { upstream_ = std::make_unique<Side>("upstream", std::move(trust), outer_.workers); }
  void secure_members(std::shared_ptr<Trust> trust) { members_ = std::make_unique<Side>("peer", std::move(trust), outer_.workers); }

  base::Result<std::unique_ptr<Listener>> listen(const Address& address, ListenHandler& handler) override;
  std::unique_ptr<Stream> connect(const Address& address, StreamHandler& handler) override;

 private:
  Side* side_of(Security security) const;  // null: the address is plain, or there are no certificates

  const World outer_;
  std::unique_ptr<Side> clients_;
  std::unique_ptr<Side> monitors_;
  std::unique_ptr<Side> members_;
  std::unique_ptr<Side> upstream_;
};

}  // namespace io::tls
