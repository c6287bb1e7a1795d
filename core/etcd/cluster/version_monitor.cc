#include "core/etcd/cluster/version_monitor.h"

#include <algorithm>
#include <memory>

#include "core/api/membership.pb.h"
#include "core/etcd/command.h"
#include "core/etcd/peer_paths.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

namespace {

std::string to_command(const std::string& version) {
  membershippb::ClusterVersionSetRequest request;
  request.set_ver(version);
  return encode_command(CommandKind::set_cluster_version, request);
}

}  // namespace

std::unique_ptr<node::BackgroundTask> make_version_monitor(ServiceContext& context) { return std::make_unique<VersionMonitor>(context); }

VersionMonitor::VersionMonitor(ServiceContext& context) : node::Agreement(context, kPeerVersionPath), machine_(context.machine) {}

bool VersionMonitor::is_reached() const {
  const std::optional<node::Version>& target = machine_.downgrade().target();
  return machine_.members().cluster_version() == (target ? node::to_cluster_version(*target) : node::kClusterVersion);
}

std::optional<std::string> VersionMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  node::Version lowest = *node::parse_version(node::kEtcdVersion);
  bool has_silent_member = false;
  for (const std::optional<std::string>& answer : answers) {
    const std::optional<node::Version> version = answer ? node::parse_version(*answer) : std::nullopt;
    if (version) lowest = std::min(lowest, *version);
    else has_silent_member = true;
  }
  const std::optional<node::Version> current = node::parse_version(machine_.members().cluster_version());
  if (const std::optional<node::Version>& target = machine_.downgrade().target()) {
    // Lower the version only if every member can go to the target in one step.
    const bool can_follow = !has_silent_member && lowest.major == target->major && lowest.minor == target->minor + 1;
    return can_follow ? std::optional(to_command(node::to_cluster_version(*target))) : std::nullopt;
  }
  const std::string next = has_silent_member ? std::string(node::kFirstClusterVersion) : node::to_cluster_version(lowest);
  if (current && *node::parse_version(next) <= *current) return std::nullopt;
  return to_command(next);
}

void VersionMonitor::on_agreed() {
  world_.observer.log(io::Level::info, "set cluster version",
                      {{"cluster-version", std::string_view(machine_.members().cluster_version())}});
}

}  // namespace etcd
