#include "core/service/recovery/build_monitor.h"

#include <algorithm>
#include <chrono>

#include "core/node/parse.h"
#include "core/service/crash/crashes.pb.h"

namespace service::inline lockstep_internal {

// A leader of 0.6.0 skips no entry that this member has applied, and none by itself while this member is in its cluster.
std::string own_crash_report(const CallContext& context) {
  lockstep::CrashReport report;
  report.set_cluster_id(context.machine.cluster().value());
  report.set_member_id(context.machine.member().value());
  report.set_build(context.machine.build());
  report.set_applied(context.replica.applied().value());
  report.set_is_installing(context.replica.is_installing());
  return report.SerializeAsString();
}

BuildMonitor::BuildMonitor(CallContext& context)
    : Agreement(context, kPeerCrashPath, std::chrono::seconds(1)), context_(context), machine_(context.machine) {}

bool BuildMonitor::is_reached() const { return !machine_.crash_tables().has_crashes() || context_.is_below_floor(); }

// `running` has the builds of the members that have responded, and `is_complete` says whether all have.
bool BuildMonitor::may_enable(const CrashedHandler& handler, const std::set<std::uint64_t>& running, bool is_complete) const {
  if (machine_.is_dropped(handler.name) && !machine_.schema().find_method(handler.name)) return true;
  // That exception was thrown in a committed entry, so any of several builds may lack its fix.
  if (handler.builds.contains(kUnnamedBuilds) && running.size() > 1) return false;
  return is_complete && std::ranges::none_of(running, [&handler](std::uint64_t build) { return handler.builds.contains(build); });
}

std::optional<std::string> BuildMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  std::set<std::uint64_t> running = {machine_.build()};
  bool is_complete = true;
  for (const std::optional<std::string>& answer : answers) {
    if (lockstep::CrashReport report; answer && node::parse(report, *answer)) running.insert(report.build());
    else is_complete = false;
  }
  for (const CrashedHandler& handler : machine_.crash_tables().all_crashed()) {
    if (may_enable(handler, running, is_complete)) return encode_crash_command({CommandKind::enable, {}, handler.name});
  }
  return std::nullopt;
}

}  // namespace service
