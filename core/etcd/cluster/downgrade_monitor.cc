#include "core/etcd/cluster/downgrade_monitor.h"

#include <algorithm>
#include <memory>

#include "core/api/membership.pb.h"
#include "core/etcd/command.h"
#include "core/etcd/peer_paths.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr base::Duration kWatchInterval = std::chrono::seconds(4);

bool runs(std::string_view server, const node::Version& target) {
  const std::optional<node::Version> version = node::parse_version(server);
  return version && version->major == target.major && version->minor == target.minor;
}

}  // namespace

std::unique_ptr<node::BackgroundTask> make_downgrade_monitor(ServiceContext& context) {
  return std::make_unique<DowngradeMonitor>(context);
}
std::unique_ptr<node::BackgroundTask> make_downgrade_watch(ServiceContext& context) { return std::make_unique<DowngradeWatch>(context); }

DowngradeMonitor::DowngradeMonitor(ServiceContext& context)
    : node::Agreement(context, kPeerVersionPath, context.config.downgrade_check_time), machine_(context.machine) {}

bool DowngradeMonitor::is_reached() const { return !machine_.downgrade().target(); }

std::optional<std::string> DowngradeMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  const std::optional<node::Version>& target = machine_.downgrade().target();
  if (!target || !runs(node::kEtcdVersion, *target)) return std::nullopt;
  if (!std::all_of(answers.begin(), answers.end(), [&](const auto& answer) { return answer && runs(*answer, *target); }))
    return std::nullopt;
  const std::string version = node::to_cluster_version(*target);
  world_.observer.log(io::Level::info, "the cluster has been downgraded", {{"cluster-version", std::string_view(version)}});
  membershippb::DowngradeInfoSetRequest request;
  request.set_ver(version);
  return encode_command(CommandKind::downgrade, request);
}

void DowngradeWatch::on_timer() {
  context_.world.clock.arm(timer_, context_.world.clock.now() + kWatchInterval);
  const std::optional<node::Version>& target = context_.machine.downgrade().target();
  const bool is_ready = target && node::parse_version(context_.machine.members().cluster_version()) == target;
  if (!is_ready || logged_target_ == target) {
    if (!target) logged_target_.reset();
    return;
  }
  logged_target_ = target;
  const std::string version = node::to_cluster_version(*target);
  context_.world.observer.log(io::Level::info, "The server is ready to downgrade",
                              {{"target-version", std::string_view(version)}, {"server-version", node::kEtcdVersion}});
}

}  // namespace etcd
