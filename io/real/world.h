// io/real/world.h: this machine, as a member's world.
//
//   base::Result<DataDirectory> directory = DataDirectory::open(path);
//   RealWorld real(*directory, {});
//   Server server(real.world(), …);
//   StopSignals signals(real.loop(), handler);  // whose on_stop_signal() ends in real.stop()
//   real.run();
//   real.abandon();  // only then may things with requests in flight be destroyed
#pragma once

#include <functional>

#include "io/real/clock.h"
#include "io/real/data_directory.h"
#include "io/real/disk.h"
#include "io/real/guest.h"
#include "io/real/log_fatal.h"
#include "io/real/loop.h"
#include "io/real/network.h"
#include "io/real/observer.h"
#include "io/real/random.h"
#include "io/real/workers.h"
#include "io/world.h"

namespace io::real::inline lockstep_internal {

class RealWorld {
 public:
  // `directory` outlives the world. From here on SIGPIPE and SIGXFSZ are ignored in this process, and its soft limit on open files is the
  // hard one. Where the system lacks what every world needs, the process ends with exit code 1 (shortage.h).
  //
  // With `guest`, which outlives the world, it changes nothing of the process. Its thread must then block all signals (thread.h).
  RealWorld(const DataDirectory& directory, ObserverOptions options, const Guest* guest = nullptr);
  RealWorld(const RealWorld&) = delete;
  RealWorld& operator=(const RealWorld&) = delete;

  io::World& world() { return world_; }
  RealLoop& loop() { return loop_; }  // for StopSignals
  RealObserver& observer() { return observer_; }
  RealNetwork& network() { return network_; }
  RealDisk& disk() { return disk_; }

  // Turn after turn, until stop(), which lets the running turn end.
  void run();
  // Likewise, for a member whose observer is not this world's: `on_turn` hears how long each turn was.
  void run(const std::function<void(base::Duration)>& on_turn);
  void stop() { stopping_ = true; }
  // One turn; waits for an input at most `wait_max`. For tests and tools that have a loop of their own.
  void run_turn(base::Duration wait_max) { loop_.run_turn(wait_max); }

  // Log files and jobs go dead: waits for what the helper threads are doing at this moment, drops the rest, and no
  // completion of theirs is called any more. After it a member may be destroyed whatever it has in flight.
  void abandon();

 private:
  const ObserverOptions log_options_;  // with a writer
  FatalLog fatal_log_;
  RealClock clock_;
  RealLoop loop_;
  RealDisk disk_;
  RealObserver observer_;
  RealNetwork network_;
  RealRandom random_;
  RealWorkers workers_;
  io::World world_;
  bool stopping_ = false;
};

}  // namespace io::real
