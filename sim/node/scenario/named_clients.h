// sim/node/scenario/named_clients.h: a world whose clients have certificates.
//
// Client streams are not encrypted. The name in a certificate comes from the plan, as if TLS had verified it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "io/world.h"

namespace sim::inline lockstep_internal {

// Returns the name in the certificate of a client; empty if it has none.
using CertificateOf = std::function<std::string(std::uint32_t client)>;

class NamedClients {
 public:
  // `outer` must outlive this object.
  NamedClients(const io::World& outer, CertificateOf certificate_of);
  NamedClients(const NamedClients&) = delete;
  NamedClients& operator=(const NamedClients&) = delete;

  const io::World& world() const { return world_; }

 private:
  class Names final : public io::Network {
   public:
    Names(io::Network& network, CertificateOf certificate_of) : network_(network), certificate_of_(std::move(certificate_of)) {}
    base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
    std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
      return network_.connect(address, handler);
    }

   private:
    io::Network& network_;
    const CertificateOf certificate_of_;
  };

  Names names_;
  const io::World world_;
};

}  // namespace sim
