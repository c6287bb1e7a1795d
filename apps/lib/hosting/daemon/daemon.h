// apps/lib/hosting/daemon/daemon.h: one member on this machine, from start to stop. Its owner has all that concerns the process.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "apps/lib/flight/recorder.h"
#include "apps/lib/flight/renewal_trigger.h"
#include "apps/lib/hosting/daemon/discovery.h"
#include "apps/lib/hosting/daemon/owner.h"
#include "apps/lib/hosting/daemon/process/handover.h"
#include "apps/lib/hosting/daemon/process/process_tools.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "apps/lib/hosting/settings/dns/host_names.h"
#include "apps/lib/hosting/settings/options.h"
#include "core/base/result.h"
#include "core/node/server/server.h"
#include "io/completion.h"
#include "io/real/data_directory.h"
#include "io/real/world.h"
#include "io/tls/secure_network.h"

namespace hosting::inline lockstep_internal {

// Loads the certificates, and generates those that must be self-signed.
base::Status secure_network(const TlsOptions& tls, io::Observer& observer, io::tls::SecureNetwork& network);

class Daemon final : private node::ServerListener, private io::Completion {
 public:
  // All arguments outlive the daemon. It takes its listening sockets from `handover`, and leaves them there for a renewal.
  Daemon(const Settings& settings, const Host& host, const io::real::DataDirectory& directory, const Member& member, Handover& handover,
         Owner& owner);

  // Serves until stop(), a failure or its removal from the cluster. An error says why the member could not go on.
  base::Status run();

  // --- for the owner, while it runs ---
  io::real::RealWorld& world() { return world_; }
  // Whether the member has bound all its addresses.
  bool is_listening();
  // It stops already, or restarts.
  bool is_ending() const { return is_stopping_ || is_removed_ || needs_restart_; }
  // Stops gracefully. Requires: !is_ending().
  void stop();
  // See node::Server::found().
  void found(std::function<void(const base::Status& result)> done) { server_.found(std::move(done)); }
  void set_log_level(io::Level level);

  // --- afterwards ---
  bool is_removed() const { return is_removed_; }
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
  void complete(base::Status status) override;  // the member has stopped

  base::Status secure();
  void begin_renewal();
  base::Status check_renewal(const DirectoryIdentity& directories) const;  // on a worker

  const Settings& settings_;
  const Host& host_;
  const io::real::DataDirectory& directory_;
  const Member& member_;
  Handover& handover_;
  Owner& owner_;
  const bool renews_;
  const ProcessOptions& options_;
  io::real::RealWorld world_;
  std::shared_ptr<ProcessTools> tools_;
  io::tls::SecureNetwork network_;
  VolumeDisk disk_;
  SystemHostNames host_names_;
  Discovery discovery_;
  const std::shared_ptr<io::Redaction> redaction_;
  flight::Recorder recorder_;
  node::Server server_;
  std::optional<flight::RenewalTrigger> renewal_;
  bool is_stopping_ = false;
  bool was_ready_ = false;
  bool is_removed_ = false;
  bool needs_restart_ = false;
  std::optional<base::Error> failure_;
};

}  // namespace hosting
