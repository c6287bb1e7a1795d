// apps/lib/client/client_world.h: the real world for a client inside another program.
//
// Unlike io::real::RealWorld it leaves the process alone: it changes no signal disposition and no resource limit, writes no log, and has no
// disk. Its jobs (the steps of TLS handshakes) run on the loop, so it needs no threads except the resolver's.
#pragma once

#include <memory>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/tls/session.h"
#include "io/world.h"

namespace client::inline lockstep_internal {

class ClientWorld {
 public:
  // With `trust`, addresses may use TLS. Fails if the process has no file descriptors left.
  static base::Result<std::unique_ptr<ClientWorld>> make(std::shared_ptr<io::tls::Trust> trust);
  virtual ~ClientWorld() = default;

  virtual const io::World& world() const = 0;
  // Waits for an input or a timer, for at most `wait_max` unless that is negative. The clock advances only here.
  virtual void run_turn(base::Duration wait_max) = 0;
};

}  // namespace client
