#include "sim/service/oracles/restored_service.h"

#include <algorithm>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "core/node/cluster/finalization.h"
#include "core/replica/command.h"
#include "core/service/backup/backup_file.h"
#include "core/service/client/client.h"
#include "core/service/client/stream_client.h"
#include "core/service/protocol.h"
#include "core/service/server/application.h"
#include "sim/exemptions.h"
#include "sim/node/backup/second_restore.h"
#include "sim/node/sizes/sizes.h"
#include "sim/service/model/upgrades_in_turn.h"
#include "sim/service/operators/crash_operator.h"
#include "sim/service/oracles/inspection.h"

namespace sim::service::inline lockstep_internal {

namespace {

// What the handlers of all restored members share.
struct RestoredHandlers {
  bool has_bug = false;                                             // it settles on the first handler in the log
  std::optional<std::pair<base::LogIndex, std::uint64_t>> crashes;  // that entry and step
  std::uint64_t delivery_count = 0;
  RestoredCluster* cluster = nullptr;
};

class CrashingWatch final : public ::service::HandlerWatch {
 public:
  CrashingWatch(RestoredHandlers& handlers, std::string member, io::Disk& disk)
      : handlers_(handlers), member_(std::move(member)), disk_(disk) {}

 private:
  void enter(const ::service::RunningHandler& handler) override {
    if (is_dead_ || handler.entry == base::LogIndex() || handler.name.starts_with("index ")) return;
    const std::pair place(handler.entry, handler.record->step);
    if (std::exchange(handlers_.has_bug, false)) handlers_.crashes = place;
    if (handlers_.crashes != place) return;

    is_dead_ = true;
    ASSERT(write_crash_record(disk_, *handler.record).has_value());
    handlers_.cluster->crash_handler(member_);
  }
  void leave() override {}

  RestoredHandlers& handlers_;
  const std::string member_;
  io::Disk& disk_;
  bool is_dead_ = false;
};

bool has_ended(::service::StreamClient& stream) {
  while (stream.take()) {
  }
  return stream.status().has_value();
}

class RestoredService final : public Restoration {
 public:
  RestoredService(const ServiceBackup& backup, Findings& findings) : backup_(backup), findings_(findings) { handlers_.cluster = &cluster_; }

  std::string run() {
    const bool is_life = backup_.plan.scenario == kLifeScenario;
    handlers_.has_bug = is_life && draws(1);
    quota_bytes_ = static_cast<std::int64_t>(size_or(backup_.plan, kQuotaSize, 0));
    std::string wrong = cluster_.restore();
    if (wrong.empty() && is_life && !handlers_.has_bug) draws(5) ? cluster_.interrupt_start() : cluster_.lose_last_founder();
    if (wrong.empty() && handlers_.has_bug && draws(4)) cluster_.delay_last_member();
    if (wrong.empty() && quota_bytes_ > 0) wrong = outgrow_quota();
    if (wrong.empty()) wrong = follow_crash_advice();
    // The operator finalizes before or after the release.
    const bool finalizes_first = draws(2);
    if (wrong.empty() && finalizes_first) wrong = finalize();
    if (wrong.empty()) wrong = release();
    if (wrong.empty() && !finalizes_first) wrong = finalize();
    if (wrong.empty()) wrong = cluster_.stop();
    if (wrong.empty()) wrong = replay_log();
    return wrong.empty() ? cluster_.compare_stores() : wrong;
  }

  std::string run_twice() {
    std::string wrong = cluster_.restore();
    if (wrong.empty()) wrong = follow_crash_advice();
    if (!wrong.empty()) return wrong;

    const Definition& definition = backup_.workload.definition();
    const io::World& world = cluster_.simulation().add_node("reader").world();
    std::list<::service::StreamClient> streams;
    for (const lockstep::detail::Method& method : definition.methods) {
      const ::service::StreamClient::Options options{"/" + definition.name + "/" + method.name};
      if (method.is_stream) streams.emplace_back(world, cluster_.addresses(), options, *method.request, *method.response);
    }
    cluster_.simulation().run_for(std::chrono::seconds(1));
    ::service::Client client(world, cluster_.addresses());
    read_stale(client, world);

    wrong = restore_again(cluster_, *this, findings_);
    // The first read may report that the cluster has been restored.
    if (wrong.empty() && read_stale(client, world) == ::service::foreign_position() &&
        read_stale(client, world) == ::service::foreign_position())
      return "the stale reads of a client keep failing after a restore";
    const auto have_ended = [&streams] { return std::all_of(streams.begin(), streams.end(), has_ended); };
    if (!wrong.empty() || cluster_.simulation().run_until(have_ended, std::chrono::seconds(15))) return wrong;
    return "a stream goes on after a restore without an error, so its client may miss messages";
  }

 private:
  struct Rows final : RestoredRows {
    explicit Rows(const RestoredService& its_service) : service(its_service) {}
    void on_row(const sqlite::RowView& row) override { stored.on_row(row); }
    std::string difference(base::LogIndex applied) const override {
      Tables expected = *service.backup_.oracle.rows_at(service.backup_.applied);
      for (const auto& [index, changes] : service.changes_) {
        if (index <= applied) apply_changes(changes, expected);
      }
      // No client writes to the restored cluster, so its rows need not show an `at.index`.
      const bool has_resumed = service.resumed_at_ && *service.resumed_at_ <= applied;
      if (has_resumed && stored.header() && stored.header()->write_count <= service.used_index())
        return "the next write gets an `at.index` that the original cluster has used";
      const std::string wrong = stored.difference(service.backup_.workload.definition(), expected);
      return wrong.empty() ? wrong : "the store " + wrong;
    }

    const RestoredService& service;
    StoredTables stored;
  };

  // Returns OK if the service has no stale reads.
  rpc::Status read_stale(::service::Client& client, const io::World& world) {
    const Definition& definition = backup_.workload.definition();
    const auto method = std::ranges::find_if(definition.methods, [](const auto& one) { return one.allows_stale && !one.is_stream; });
    if (method == definition.methods.end()) return {};
    std::optional<rpc::Status> status;
    client.call_stale("/" + definition.name + "/" + method->name, {}, world.clock.now() + std::chrono::seconds(5),
                      [&status](rpc::Status ended, const std::string& /*response*/) { status = std::move(ended); });
    const bool has_ended = cluster_.simulation().run_until([&status] { return status.has_value(); }, std::chrono::seconds(10));
    ASSERT(has_ended);  // by its deadline
    return *status;
  }

  bool draws(std::uint64_t choice) const { return base::mix64(backup_.plan.seed, choice) % 2 == 0; }

  base::Status restore(const io::World& world, const node::RestoreTarget& target, node::RestoreTimeouts& timeouts) const override {
    base::MemorySource source(backup_.bytes);
    const base::Result<::service::BackupFile> file = ::service::BackupFile::open(source);
    if (!file) return base::fail(file.error());
    const auto rows = [&](node::RowConsumer& consumer) { return file->visit_restored(consumer); };
    return ::service::restore_member(world, rows, target, timeouts);
  }

  std::unique_ptr<node::Application> make_application(const io::World& world, const node::Config& config,
                                                      const node::Tuning& tuning) const override {
    std::unique_ptr<lockstep::Service> service = backup_.workload.make_service();
    Definition& definition = lockstep::detail::definition_of(*service);
    for (lockstep::detail::OutboxDefinition& outbox : definition.outboxes) {
      outbox.deliver = [this](std::string_view /*request*/, const lockstep::Delivery& /*delivery*/) -> lockstep::Result<std::string> {
        ++handlers_.delivery_count;
        return lockstep::Error{lockstep::Code::unavailable, "simulated: the outside system is down"};
      };
    }
    ::service::Options options;
    options.config = config;
    options.config.quota_backend_bytes = quota_bytes_;
    options.config.finalizes_manually = true;
    options.config.awaits_founding = true;
    options.make_service = backup_.workload.make_service;
    options.checks_invariants = true;
    options.tuning.log_segment_bytes = tuning.log_segment_bytes;
    if (definition.authenticator) options.admins = {std::string(kAdministrator)};
    else options.is_admin_peer = may_be_operator;
    options.handler_watch = std::make_shared<CrashingWatch>(handlers_, config.name, world.disk);
    return ::service::make_application(world, std::move(service), std::move(options));
  }

  std::unique_ptr<RestoredRows> make_rows() const override { return std::make_unique<Rows>(*this); }

  // The cluster must serve with the original's quota, although its work may have to wait until the operator raises that.
  std::string outgrow_quota() {
    if (std::string wrong = cluster_.wait_until_ready(); !wrong.empty()) return wrong;
    cluster_.simulation().run_for(std::chrono::seconds(3));
    quota_bytes_ = 0;
    cluster_.restart_all();
    return {};
  }

  // The operator follows the members' advice until the cluster serves and has nothing left to do.
  std::string follow_crash_advice() {
    constexpr std::uint64_t kRoundsMax = 200;
    std::string response;
    std::uint64_t quiet_rounds = 0;
    for (std::uint64_t round = 0; round < kRoundsMax && quiet_rounds < 3; ++round) {
      cluster_.simulation().run_for(std::chrono::milliseconds(200));
      if (is_finalizing_) send_finalization();
      lockstep::ListCrashesResponse list;
      const bool is_listed =
          cluster_.call("/lockstep.Crashes/List", {}, response).code == rpc::StatusCode::ok && list.ParseFromString(response);
      const std::optional<Remedy> remedy = remedy_for(list, round);
      // A restored cluster must serve without its operator, even if its upgrade is stuck.
      if (remedy && cluster_.is_ready()) cluster_.call(remedy->path, remedy->request, response);

      const auto is_expected = [](const auto& work) {
        return work.kind() == "held" || work.kind() == "retrying" || work.kind() == "outbox" || work.kind() == "drop" ||
               work.kind() == "migrating" || work.kind() == "awaited" || work.kind() == "held-outboxes";
      };
      const bool is_quiet = is_listed && cluster_.is_ready() && !can_upgrade(list) &&
                            std::all_of(list.unfinished().begin(), list.unfinished().end(), is_expected);
      quiet_rounds = is_quiet ? quiet_rounds + 1 : 0;
      if (is_quiet) handlers_.has_bug = false;
    }
    return cluster_.wait_until_ready();
  }

  // The outside system is down, so an outbox stays in the way of its drop.
  bool waits_for_drop(const lockstep::ListCrashesResponse& list) const {
    return std::any_of(list.unfinished().begin(), list.unfinished().end(), [this](const auto& work) {
      return work.kind() == "drop" && find_outbox(backup_.workload.definition(), work.name()) != nullptr;
    });
  }

  bool can_upgrade(const lockstep::ListCrashesResponse& list) const {
    const auto needs_release = [](const auto& work) { return work.kind() == "awaited" || work.kind() == "drop"; };
    if (!is_released_ && std::ranges::any_of(list.unfinished(), needs_release)) return false;
    return is_finalizing_ && !has_last_version() && !waits_for_drop(list);
  }

  // The original cluster was finalized, and had taken the first of several steps to its build's version.
  bool was_upgrade_under_way() const {
    Tables tables = *backup_.oracle.rows_at(backup_.applied);
    return std::ranges::any_of(tables["$schema"], [](const auto& row) {
      const base::Result<::service::StoredSchema> schema = ::service::parse_schema(row.first);
      return schema && !schema->builds.empty() && schema->builds.back().version > schema->version;
    });
  }

  std::uint64_t newest_version() const {
    std::uint64_t version = backup_.version;
    for (const auto& applied : cluster_.log()) {
      const base::Result<replica::DecodedCommand> record = replica::decode_command(applied.second.entry.bytes());
      const std::optional<::service::Command> command = record ? ::service::decode(record->bytes) : std::nullopt;
      if (command && command->kind == ::service::CommandKind::set_version) version = std::max(version, command->number);
    }
    return version;
  }
  bool has_last_version() const { return newest_version() == backup_.workload.definition().version; }

  // A member that restarts forgets the request, so the operator repeats it.
  void send_finalization() {
    std::string response;
    lockstep::UpgradeStatus status;
    if (cluster_.call("/lockstep.Upgrades/Status", {}, response).code != rpc::StatusCode::ok || !status.ParseFromString(response)) return;
    if (status.lacks_schema()) cluster_.call("/lockstep.Upgrades/Finalize", node::finalize_request(status).SerializeAsString(), response);
  }

  std::string finalize() {
    if (newest_version() != backup_.version && !was_upgrade_under_way()) return "its version rises before the upgrade is finalized";
    is_finalizing_ = true;
    return follow_crash_advice();
  }

  std::string release() {
    std::string response;
    if (draws(6)) {
      const rpc::Status status = cluster_.call("/lockstep.Crashes/ReleaseTimers", {}, response);
      if (status.code != rpc::StatusCode::ok) return "the timers of a held copy cannot be released (" + rpc::to_text(status) + ")";
      if (std::string wrong = follow_crash_advice(); !wrong.empty()) return wrong;
    }
    if (handlers_.delivery_count > 0) return "a held copy delivers the requests of an outbox";
    const rpc::Status status = cluster_.call("/lockstep.Crashes/Release", {}, response);
    is_released_ = true;
    return status.code == rpc::StatusCode::ok ? follow_crash_advice() : "a held copy cannot be released (" + rpc::to_text(status) + ")";
  }

  std::string replay_log() {
    // These fakes have seen no delivery.
    Workload workload = backup_.workload;
    std::erase_if(workload.checks, [](const lockstep::detail::Check& check) { return check.uses_fakes; });
    Counts counts;
    Reference reference(workload, backup_.plan.seed, findings_, counts);
    Replay replay(workload.definition(), reference, may_fill_disks(backup_.plan));
    WorkOracle work(workload, replay, findings_);
    for (const base::Entry& old : std::span(backup_.oracle.entries()).first(backup_.applied.value()))
      work.on_applied({}, replay.apply(old));

    if (backup_.level != replay.level()) {
      return "a restore begins at feature level " + std::to_string(backup_.level) + ", but the cluster had " +
             std::to_string(replay.level());
    }
    Tables in_turn;
    if (workload.covers_all_versions() && replay.version() < workload.definition().version && !replay.needs_operator())
      in_turn = rows_after_upgrades_in_turn(workload, reference.tables(), reference.moment, replay.begun_tasks());

    const std::uint64_t used = used_index();
    replay.begin_history(backup_.level, used);
    work.expect_newest_level();
    for (const auto& [index, next] : cluster_.log()) {
      const Replay::Effect effect = replay.apply(next.entry);
      if (!effect.problem.empty()) return "an entry of the restored cluster " + effect.problem;
      work.on_applied({}, effect);
      changes_[index] = effect.changes;
      if (!resumed_at_ && effect.write_count > used) resumed_at_ = index;
      if (effect.has_other_work) in_turn.clear();
      if (in_turn.empty() || replay.version() < workload.definition().version || replay.has_upgrade_work()) continue;
      if (std::string wrong = compare_with(std::exchange(in_turn, {}), reference.tables()); !wrong.empty()) return wrong;
    }
    const bool may_stay = replay.does_drop_wait() && findings_.exempt(Exemption::drop_waits_for_work);
    if (replay.version() != workload.definition().version && !may_stay)
      return "the restored cluster never reaches the version of its members";
    const std::string unfinished = work.find_unfinished(reference.tables());
    return unfinished.empty() ? "" : "in the restored cluster, " + unfinished;
  }

  // The highest `at.index` of the original cluster.
  std::uint64_t used_index() const {
    std::uint64_t used = 0;
    for (base::LogIndex entry = backup_.applied; backup_.oracle.effect_of(entry) != nullptr; entry = entry.next())
      used = std::max(used, backup_.oracle.effect_of(entry)->write_count);
    return used;
  }

  std::string compare_with(const Tables& in_turn, Tables restored) const {
    ++backup_.counts["restores_compared_with_upgrades"];
    std::erase_if(restored, [&in_turn](const auto& table) { return !in_turn.contains(table.first); });
    const std::string difference = difference_text(backup_.workload.definition(), restored, in_turn);
    return difference.empty() ? "" : "its restore gives other rows than the upgrades in turn (" + difference + ")";
  }

  const ServiceBackup& backup_;
  Findings& findings_;
  bool is_finalizing_ = false;
  bool is_released_ = false;
  std::int64_t quota_bytes_ = 0;  // of the processes that start from now on
  mutable RestoredHandlers handlers_;
  std::map<base::LogIndex, Changes> changes_;  // the changes of the restored cluster's entries
  std::optional<base::LogIndex> resumed_at_;   // the first of them after which `at.index` is beyond that of the original cluster
  RestoredCluster cluster_{*this, backup_.applied.value()};
};

}  // namespace

std::string fault_when_restored(const ServiceBackup& backup, Findings& findings) {
  const std::string wrong = RestoredService(backup, findings).run();
  return wrong.empty() && backup.plan.scenario == kLifeScenario ? RestoredService(backup, findings).run_twice() : wrong;
}

}  // namespace sim::service
