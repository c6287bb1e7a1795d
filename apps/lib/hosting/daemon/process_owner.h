// apps/lib/hosting/daemon/process_owner.h: the owner of a member that has a process of its own. It has the signals, systemd and the allocator.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/lib/hosting/daemon/owner.h"
#include "apps/lib/hosting/daemon/process/handover.h"
#include "apps/lib/hosting/daemon/process/loaded_libraries.h"
#include "apps/lib/hosting/daemon/process/supervisor.h"
#include "apps/lib/hosting/settings/options.h"
#include "io/real/signals.h"

namespace hosting::inline lockstep_internal {

class ProcessOwner final : public Owner, private io::real::SignalHandler {
 public:
  // All arguments outlive it. A renewal changes the last three.
  ProcessOwner(const std::vector<std::string>& arguments, const LoadedLibraries& libraries, Settings& settings, Member& member,
               Handover& handover);

  // The signal that has stopped the member, or 0.
  int signal() const { return signal_; }

 private:
  void on_starting(Daemon& daemon) override;
  void on_turn_over(Daemon& daemon) override;
  void on_ready() override;
  void on_ended(Daemon& daemon) override;
  void renew() override;

  // The first stops gracefully. A further one ends the process at once: what was acknowledged is durable, and the next start recovers.
  void on_stop_signal(int signal) override;
  void on_other_signal(int signal) override;
  void flush_log() const;

  const std::vector<std::string>& arguments_;
  const LoadedLibraries& libraries_;
  Settings& settings_;
  Member& member_;
  Handover& handover_;
  int signal_ = 0;

  // These three are set while a daemon runs.
  Daemon* daemon_ = nullptr;
  std::optional<Supervisor> supervisor_;
  std::optional<io::real::StopSignals> signals_;
};

}  // namespace hosting
