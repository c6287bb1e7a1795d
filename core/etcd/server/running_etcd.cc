#include "core/etcd/server/running_etcd.h"

#include "core/etcd/auth/auth_service.h"
#include "core/etcd/backup/backup_writer.h"
#include "core/etcd/cluster/version_page.h"
#include "core/etcd/debug/log_level_endpoint.h"
#include "core/etcd/gateway/gateway_routes.h"
#include "core/etcd/kv/kv_service.h"
#include "core/etcd/lease/lease_service.h"
#include "core/etcd/lock/election_service.h"
#include "core/etcd/lock/lock_service.h"
#include "core/etcd/maintenance/maintenance_service.h"
#include "core/etcd/metrics/etcd_families.h"
#include "core/etcd/request/local_call.h"
#include "core/etcd/standby/follower.h"
#include "core/etcd/standby/standby_service.h"
#include "core/etcd/standby/status.h"
#include "core/etcd/state/apply_standby.h"
#include "core/etcd/ui/load_endpoint.h"
#include "core/etcd/ui/sizes_endpoint.h"
#include "core/etcd/ui/stats_endpoint.h"
#include "core/etcd/ui/ui_page.h"
#include "core/etcd/watch/watch_service.h"
#include "core/node/gateway/json_gateway.h"
#include "core/node/log/log_api.h"
#include "core/node/server/client_port.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

namespace {

// Client stream IDs are odd. Returns the first ID such that `calls` IDs remain.
std::int32_t first_stream_id(std::uint64_t calls) {
  return static_cast<std::int32_t>(INT32_MAX - 2 * (static_cast<std::int64_t>(calls) - 1));
}

}  // namespace

RunningEtcd::RunningEtcd(const node::MemberParts& parts, const ServerConfig& config, StateMachine& machine, PasswordQueue& passwords)
    : passwords_(passwords),
      callers_(parts.world, config, machine),
      context_(parts, config, machine, callers_),
      lessor_(parts.world, config, parts.replica, machine, parts.timeouts),
      leader_channel_(parts.world, parts.leadership, parts.replica, first_stream_id(config.tuning.renewals_per_connection)),
      lease_context_{context_, lessor_, leader_channel_},
      requests_(context_) {}

#define TASK(name) std::unique_ptr<node::BackgroundTask> make_##name(ServiceContext& context);
#include "core/etcd/server/background_tasks.inc"
#undef TASK

std::vector<std::unique_ptr<node::BackgroundTask>> RunningEtcd::make_tasks() {
  std::vector<std::unique_ptr<node::BackgroundTask>> tasks;
#define TASK(name) tasks.push_back(make_##name(context_));
#include "core/etcd/server/background_tasks.inc"
#undef TASK
  auto follower = std::make_unique<Follower>(context_);
  follower_ = follower.get();
  tasks.push_back(std::move(follower));
  return tasks;
}

void RunningEtcd::add_to(node::ClientPort& port) {
  port_ = &port;
  rpc::Server& server = port.server();
  auto& kv = port.add<KvService>(context_);
  auto& lease = port.add<LeaseService>(lease_context_);
  port.add<AuthService>(context_, passwords_);
  port.add<MaintenanceService>(context_, port.store_readers());
  port.add<StandbyService>(context_);
  if (context_.config.has_log_api) port.add<node::LogApi>(context_, port.store_readers(), "etcd");
  auto& watch = port.add<WatchService>(context_);
  // The Lock and Election services are built on these.
  auto& local = port.make<LocalServices>(kv.range(), kv.txn(), kv.delete_range(), lease.grant(), watch.watch());
  port.add<LockService>(context_, local);
  port.add<ElectionService>(context_, local);
  if (context_.config.has_json_gateway) port.add<node::JsonGateway>(context_, server, gateway_routes());

  auto& version = port.make<VersionPage>();
  version.begin(context_);
  server.add_http("/version", version);
  history_ = &port.make<History>(context_, server);
  port.add_monitoring("/ui", port.make<UiPage>());
  port.add_monitoring("/ui/figures", port.make<StatsEndpoint>(context_, *history_));
  // These endpoints show key names.
  if (context_.config.has_json_gateway) {
    server.add_http("/ui/load", port.make<LoadEndpoint>(context_, requests_, watch));
    server.add_http("/ui/sizes", port.make<SizesEndpoint>(context_));
  }
  if (context_.config.tools != nullptr) server.add_http("/debug/log-level", port.make<LogLevelEndpoint>(context_));
}

bool RunningEtcd::begin_initial_check(io::Completion& done) {
  if (!context_.config.initial_corrupt_check) return false;
  checked_ = &done;
  initial_check_.emplace(context_, io::call_to<&RunningEtcd::on_initially_checked>(this)).start();
  return true;
}

base::Status RunningEtcd::on_serving() {
  StateMachine& machine = context_.machine;
  if (context_.is_standby() && !machine.standby().is_active() && !is_unused(machine.store(), machine.leases(), machine.users())) {
    return base::fail(base::Code::invalid,
                      "this cluster has data of its own, so it cannot become a standby; "
                      "remove --standby-source, or start with an empty data directory");
  }
  // Until the member has caught up, its store may lack the entry that enabled authentication.
  const std::string& warning = context_.config.warning_without_authentication;
  if (!warning.empty() && !machine.users().is_enabled()) context_.world.observer.log(io::Level::warn, warning);
  if (!context_.config.listen_interim.empty()) follower_->open_after_promotion([this] { return port_->listen_on_deferred(); });
  return {};
}

std::optional<node::ErrorId> RunningEtcd::refused_command(std::uint8_t kind) const {
  return context_.is_standby() && changes_data(CommandKind{kind}) ? std::optional(ErrorId::standby) : std::nullopt;
}

void RunningEtcd::add_metrics(node::MetricsText& text) {
  add_etcd_families(text, context_);
  if (context_.is_standby()) add_standby_families(text, context_);
}

void RunningEtcd::add_status(etcdserverpb::StatusResponse& response) {
  response.set_storageversion(node::to_storage_version(context_.machine.members().cluster_version()));
  const std::optional<node::Version>& downgrade = context_.machine.downgrade().target();
  response.mutable_downgradeinfo()->set_enabled(downgrade.has_value());
  if (downgrade) response.mutable_downgradeinfo()->set_targetversion(node::to_cluster_version(*downgrade));
}

std::unique_ptr<node::BackupSource> RunningEtcd::make_backup(base::EntryId applied) {
  return std::make_unique<BackupWriter>(context_.machine.backend(), BackupMoment{applied, context_.machine.cleared()},
                                        records_at_once(context_.config.tuning), context_.config.tuning.limits);
}

void RunningEtcd::stop() {
  if (initial_check_) initial_check_->stop();
}

}  // namespace etcd
