// sim/node/scenario/member_setup.h: the application's part of one simulated member process.
#pragma once

#include <memory>

#include "core/node/server/application.h"
#include "core/node/server/server.h"
#include "io/recording/world.h"
#include "io/world.h"
#include "sim/node/scenario/named_clients.h"

namespace sim::inline lockstep_internal {

// It outlives the process's server.
class MemberSetup {
 public:
  virtual ~MemberSetup() = default;

  // Called again for the replay of a recorded process, so the results must share no state.
  virtual std::unique_ptr<node::Application> make_application(const io::World& world) const = 0;
  // The world of the process, which may wrap that of its machine.
  virtual const io::World& world(const io::World& machine) { return machine; }
  // The result is empty if clients have no certificates.
  virtual CertificateOf certificates() const { return {}; }
  // Draws the redaction of a recorded process. Returns null if the recording keeps every byte.
  virtual std::shared_ptr<io::Redaction> draw_redaction(io::Random& /*chance*/) const { return nullptr; }

  virtual void on_starting(const node::Server& /*server*/) {}
  virtual void on_ready() {}
  // The process has stopped with this error. True: it has refused a wrong build, and the operator starts the right one.
  virtual bool on_refused(const base::Error& /*error*/) { return false; }
  // The member has found its files damaged, and stops.
  virtual void on_damaged() {}
};

}  // namespace sim
