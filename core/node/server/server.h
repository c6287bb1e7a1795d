// core/node/server/server.h: one member of a cluster, whatever it replicates, on any world.
//
// The daemon and the simulator run this same class. It opens the member's log and store, runs consensus,
// publishes the member's attributes through the log, and only then serves clients (behaviour reference §7.4). Those who come before
// that wait.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/node/cluster/host_names.h"
#include "core/node/config.h"
#include "core/node/discovery/cluster_finder.h"
#include "io/completion.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class Application;

// Each callback except on_identified() runs on a turn of its own.
class ServerListener {
 public:
  // Which member this is, as its log says or the group that it joins; said before it promises anything, and perhaps again. Nothing of the
  // server may be called from it.
  virtual void on_identified(base::MemberId member) { static_cast<void>(member); }
  // Clients are served; the log line `ready to serve client requests` has been written.
  virtual void on_ready() = 0;
  // The member cannot go on and no longer serves: stop() it, or end the process. The text is for the operator.
  virtual void on_failed(const base::Error& error) = 0;
  // The member no longer serves, because it was removed from the cluster. This is not a failure.
  virtual void on_removed(const base::Error& why) { on_failed(why); }
  // Self-repair or a planned restart continues with a new server. This one has stopped and closed its files: destroy it, and start another one.
  virtual void on_restart_needed() { on_failed({base::Code::unavailable, "the member must be restarted to continue its repair"}); }
  // The steps of plan_restart(): the member asks the voters, perhaps many times, and then begins to stop. Its ports are still open.
  // Nothing of the server may be called from them.
  virtual void on_restart_asked() {}
  virtual void on_restart_permitted() {}
  // Whether the next server would start, and on the same files. A planned restart waits while it would not.
  virtual bool can_restart() const { return true; }
  // Called in the middle of a turn. Nothing of the server may be called from it.
  virtual void on_repair_step(RepairStep step) { static_cast<void>(step); }

 protected:
  ~ServerListener() = default;
};

class Server {
 public:
  // `names` and `finder` outlive the server. Without `names`, URLs are compared only as text. With a `finder`, a member without a WAL gets
  // the cluster's members from it instead of from the configuration.
  Server(const io::World& world, std::unique_ptr<Application> application, ServerListener& listener, HostNames* names = nullptr,
         ClusterFinder* finder = nullptr);
  // Requires: start() was never called, stop() has completed, or the member crashed (its I/O is dead).
  ~Server();

  // Opens the files and goes on by itself; on_ready() or on_failed() says what came of it. Once.
  void start();

  // Graceful: takes no new connection, lets requests in flight end within the request timeout, closes the
  // files. The server completes `done` once, on a later turn, without an error; then destroy the server. At any stage, also
  // after on_failed(); once. The listener hears nothing afterwards.
  void stop(io::Completion& done);

  // Stops as soon as the cluster can spare this member (restart/planned_restart.h); on_restart_needed() follows. No effect while it stops.
  // Requires: on_ready() was called, and Config::planned_restarts is not off.
  void plan_restart();

  // Founds the cluster, as the request on the administration socket does (founding_port.h). `done` follows at once or on a later turn,
  // unless the server stops first. `unavailable` means that a later attempt may succeed.
  void found(std::function<void(const base::Status& result)> done);

  // The addresses bound, with the ports that were chosen. Requires: on_ready() was called.
  const std::vector<io::Address>& client_addresses() const;
  // Returns the text of /metrics without the metrics of the process and those that need the disk, or an empty string while the member does
  // not serve. Call it between turns.
  std::string metrics() const;
  // Asserts the invariants of the server, its replica and its store. Call it between turns, at any stage.
  void check_invariants() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace node
