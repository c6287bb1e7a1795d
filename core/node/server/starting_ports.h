// core/node/server/starting_ports.h: the client ports of a member that does not serve clients yet.
//
// They are bound at once, so that clients wait instead of being refused (early_client_listener.h). While a start may take long, they
// respond to probes (starting_probes.h), and an operator can found the cluster there (founding_port.h).
#pragma once

#include <memory>
#include <string_view>

#include "core/base/result.h"
#include "core/node/config.h"
#include "core/node/server/early_client_listener.h"
#include "core/node/server/founding_port.h"
#include "core/node/server/starting_probes.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class StartingPorts {
 public:
  // All references outlive it.
  StartingPorts(const io::World& world, const Config& config, const Tuning& tuning)
      : world_(world), config_(config), listener_(world, tuning) {}

  // The network from which the member's real ports take their listeners.
  EarlyClientListener& listener() { return listener_; }
  base::Status bind();
  void bind_admin_socket();

  // The first has no effect without a metrics address. New probes replace the earlier ones.
  void serve_metrics_probes();
  void serve_repair_probes(const Repairs& repairs);
  void await_founding(FoundingPort::Found found);
  void stop_probes() { probes_.reset(); }

  // The member has no WAL, and has neither passed nor failed its bootstrap check.
  bool awaits_founding() const { return awaits_founding_; }
  void on_boot_failed() { awaits_founding_ = false; }
  void on_booted();

 private:
  void serve_probes(std::string_view reason, const Repairs* repairs);

  const io::World& world_;
  const Config& config_;
  EarlyClientListener listener_;
  std::unique_ptr<StartingProbes> probes_;
  std::unique_ptr<FoundingPort> founding_port_;
  bool awaits_founding_ = false;
};

}  // namespace node
