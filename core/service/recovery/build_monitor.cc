#include "core/service/recovery/build_monitor.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "core/node/parse.h"
#include "core/service/recovery/recovery.h"

namespace service::inline lockstep_internal {

BuildMonitor::BuildMonitor(CallContext& context) : Agreement(context, kPeerCrashPath), machine_(context.machine) {}

std::optional<std::string> BuildMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  // A cluster that 0.5.0 has restored has the rows of its backup before it has the level.
  if (!machine_.rules().skips_crashes) return std::nullopt;
  std::set<std::uint64_t> running = {machine_.crash_gate().build()};
  for (const std::optional<std::string>& answer : answers) {
    lockstep::CrashReport report;
    if (!answer || !node::parse(report, *answer)) return std::nullopt;
    running.insert(report.build());
  }
  for (const CrashedHandler& handler : machine_.crash_tables().all_crashed()) {
    if (std::any_of(running.begin(), running.end(), [&](std::uint64_t build) { return handler.builds.contains(build); })) continue;
    // Some of several builds may lack the fix for an exception, and would diverge.
    if (handler.builds.contains(kUnnamedBuilds) && running.size() > 1) continue;
    return encode_crash_command({CommandKind::enable, {}, handler.name});
  }
  return std::nullopt;
}

}  // namespace service
