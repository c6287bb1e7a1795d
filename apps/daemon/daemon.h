// apps/daemon/daemon.h: one member on this machine, from start to stop.
#pragma once

#include <memory>
#include <optional>

#include "apps/daemon/discovery.h"
#include "apps/daemon/process/handover.h"
#include "apps/daemon/process/process_tools.h"
#include "apps/daemon/process/supervisor.h"
#include "apps/directory/volume_names.h"
#include "apps/flight/recorder.h"
#include "apps/flight/renewal_trigger.h"
#include "apps/settings/dns/host_names.h"
#include "apps/settings/options.h"
#include "core/base/result.h"
#include "core/node/server/server.h"
#include "io/completion.h"
#include "io/real/data_directory.h"
#include "io/real/signals.h"
#include "io/real/world.h"
#include "io/tls/secure_network.h"

namespace shell::inline lockstep_internal {

// Loads the certificates, and generates those that must be self-signed.
base::Status secure_network(const TlsOptions& tls, io::Observer& observer, io::tls::SecureNetwork& network);

class Daemon final : private node::ServerListener, private io::real::SignalHandler, private io::Completion {
 public:
  // All arguments outlive the daemon. It takes its listening sockets from `handover`, and leaves them there for a renewal.
  Daemon(const Settings& settings, const Host& host, const io::real::DataDirectory& directory, const Member& member, Handover& handover);

  // Serves until a signal, a failure or its removal from the cluster. The signal, 0 after a removal, or why the member could not go on.
  base::Result<int> run();
  bool was_ready() const { return was_ready_; }
  // run() has returned because self-repair or a renewal continues with a new daemon.
  bool needs_restart() const { return needs_restart_; }
  bool is_renewal() const { return needs_restart_ && handover_.sockets.is_collecting; }

 private:
  void on_ready() override;
  void on_failed(const base::Error& error) override;
  void on_removed(const base::Error& why) override;
  void on_restart_needed() override;
  void on_restart_permitted() override { handover_.sockets.is_collecting = true; }
  bool can_restart() const override { return renewal_ && renewal_->can_restart(); }
  // The first stops gracefully. A further one ends the process at once: what was acknowledged is durable, and the next start recovers.
  void on_stop_signal(int signal) override;
  void on_other_signal(int signal) override;
  void complete(base::Status status) override;  // the member has stopped

  base::Status secure();
  void begin_renewal();
  base::Status check_renewal(const DirectoryIdentity& directories) const;  // on a worker

  const Settings& settings_;
  const Host& host_;
  const io::real::DataDirectory& directory_;
  const Member& member_;
  Handover& handover_;
  const bool renews_;
  const ProcessOptions& options_;
  io::real::RealWorld world_;
  std::shared_ptr<ProcessTools> tools_;
  io::tls::SecureNetwork network_;
  VolumeDisk disk_;
  SystemHostNames host_names_;
  Discovery discovery_;
  Supervisor supervisor_;
  const std::shared_ptr<io::Redaction> redaction_;
  flight::Recorder recorder_;
  node::Server server_;
  std::optional<flight::RenewalTrigger> renewal_;
  int signal_ = 0;  // the first that came; 0: none
  bool was_ready_ = false;
  bool is_removed_ = false;
  bool needs_restart_ = false;
  std::optional<base::Error> failure_;
};

}  // namespace shell
