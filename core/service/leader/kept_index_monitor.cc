#include "core/service/leader/kept_index_monitor.h"

#include <set>
#include <string>
#include <utility>

namespace service::inline lockstep_internal {

void KeptIndexMonitor::start() {
  if (context_.machine.kept_indexes().has_claims()) context_.world.clock.arm(timer_, context_.world.clock.now());
}

void KeptIndexMonitor::on_timer() {
  if (context_.is_stopped) return;
  KeptIndexCheck& check = context_.machine.kept_indexes();
  const bool may_run = context_.machine.has_accepted_build() && !context_.replica.is_installing();
  if (may_run) {
    if (const base::Result<bool> holds = check.advance(); !holds) return context_.failure.on_read_failed(holds.error());
    log_faults();
    if (!check.has_claims()) return;
  }
  base::Duration pause = context_.config.heartbeat_interval;
  if (may_run && check.has_rows_left()) {
    pause = {};
  } else if (may_run && !check.scans().empty() && !check.delays_upgrade()) {
    // Before its step, the leader must visit the rows that have changed meanwhile within one slice.
    pause /= 20;
  }
  context_.world.clock.arm(timer_, context_.world.clock.now() + pause);
}

void KeptIndexMonitor::log_faults() {
  std::set<std::string> faults;
  for (const auto& [position, scan] : context_.machine.kept_indexes().scans()) {
    if (scan.fault.empty()) continue;
    faults.insert(scan.fault);
    if (!logged_faults_.contains(scan.fault)) context_.world.observer.log(io::Level::warn, "the upgrade waits, because " + scan.fault);
  }
  logged_faults_ = std::move(faults);
}

}  // namespace service
