// io/sim/tls.h: a model of TLS for the simulator, with certificates and handshakes but no encryption.
//
// Data travels in plain records with a checksum, so a corrupted byte ends the connection. Admission follows the same rules as in
// io/real/tls, and a handshake takes several messages and simulated CPU time. Everything else is the production code in io/tls.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "io/certificate.h"
#include "io/tls/session.h"
#include "io/world.h"

namespace io::sim::inline lockstep_internal {

struct ModelCertificate {
  Certificate certificate;
  std::string authority;  // the CA that signed it
};

class ModelTrust final : public tls::Trust {
 public:
  // Presents `own`, and admits certificates from the same CA. `exchanged_per_million` handshakes fail as if the files were being replaced.
  // `world` must outlive every job that uses this object.
  ModelTrust(const io::World& world, ModelCertificate own, Admission admission, std::uint32_t exchanged_per_million);

  base::Result<std::unique_ptr<tls::Session>> accept(tls::Complaints& complaints) override;
  base::Result<std::unique_ptr<tls::Session>> dial(const std::string& host, tls::Complaints& complaints) override;
  base::Status let_in(const tls::Session& session, const std::string& caller) override;

 private:
  // Spends the time of a signature, or fails as if the files were being replaced.
  base::Status simulate_handshake_work();

  const io::World& world_;
  const ModelCertificate own_;
  const Admission admission_;
  const std::uint32_t exchanged_per_million_;
  std::uint64_t handshakes_ = 0;
};

}  // namespace io::sim
