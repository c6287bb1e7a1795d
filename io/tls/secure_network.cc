#include "io/tls/secure_network.h"

#include <utility>

#include "core/base/assert.h"
#include "io/tls/secure_listener.h"
#include "io/tls/secure_stream.h"

namespace io::tls::inline lockstep_internal {

Side* SecureNetwork::side_of(Security security) const {
  switch (security) {
    case Security::none: return nullptr;
    case Security::members: return members_.get();
    case Security::monitors: return monitors_.get();
    case Security::upstream: return upstream_.get();
    case Security::clients:
    case Security::clients_or_none: return clients_.get();
  }
  ASSERT(false && "no other kind");
  return nullptr;
}

base::Result<std::unique_ptr<Listener>> SecureNetwork::listen(const Address& address, ListenHandler& handler) {
  Side* const side = side_of(address.security);
  if (side == nullptr) return outer_.network.listen(address, handler);
  auto listener = std::make_unique<SecureListener>(outer_, *side, address.security, handler);
  if (base::Status opened = listener->open(address); !opened) return base::fail(opened.error());
  return listener;
}

std::unique_ptr<Stream> SecureNetwork::connect(const Address& address, StreamHandler& handler) {
  Side* const side = side_of(address.security);
  if (side == nullptr) return outer_.network.connect(address, handler);
  return std::make_unique<SecureStream>(outer_.loop, outer_.observer, *side, outer_.network, Address{address.host, address.port}, handler);
}

}  // namespace io::tls
