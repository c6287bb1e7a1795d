#include "sim/node/backup/second_restore.h"

#include <map>
#include <optional>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/archive/archiver.h"
#include "sim/exemptions.h"
#include "sim/node/archive/archive_oracle.h"

namespace sim::inline lockstep_internal {

namespace {

class RunningArchiver final {
 public:
  explicit RunningArchiver(RestoredCluster& cluster) : cluster_(cluster), node_(cluster.simulation().add_node("archiver")) {
    archive::ArchiverOptions options;
    options.members = cluster.addresses();
    archiver_.emplace(node_.world(), std::move(options), io::call_to<&RunningArchiver::on_refused>(this));
  }
  ~RunningArchiver() { static_cast<void>(node_.crash(io::sim::CrashKind::process_kill)); }

  // Waits until a later history than this one has all entries so far. Returns its number.
  std::optional<std::uint32_t> catch_up(std::uint32_t old_history) {
    const base::LogIndex last = cluster_.log().rbegin()->first;
    const auto has_all = [&] {
      const archive::Position& at = archiver_->position();
      return at.history > old_history && at.has_usable_base() && at.last >= last;
    };
    static_cast<void>(cluster_.simulation().run_until([&] { return is_refused || has_all(); }, std::chrono::seconds(30)));
    return has_all() ? std::optional(archiver_->position().history) : std::nullopt;
  }

  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> all;
    for (const io::sim::FileStanding& file : node_.files()) {
      if (std::optional<std::string> bytes = node_.durable_bytes(file.path, 0, file.durable_size)) all[file.path] = std::move(*bytes);
    }
    return all;
  }

  bool is_refused = false;

 private:
  void on_refused(const std::string& /*why*/) { is_refused = true; }

  RestoredCluster& cluster_;
  io::sim::Node& node_;
  std::optional<archive::Archiver> archiver_;
};

// A backup of etcd keeps its alarms, and the restored members may have the IDs that these name. Such a member gives no base.
void disarm_corrupt_alarms(RestoredCluster& cluster) {
  constexpr std::string_view kAlarmPath = "/etcdserverpb.Maintenance/Alarm";
  std::string bytes;
  etcdserverpb::AlarmResponse list;
  if (cluster.call(kAlarmPath, {}, bytes).code != rpc::StatusCode::ok || !list.ParseFromString(bytes)) return;
  for (const etcdserverpb::AlarmMember& alarm : list.alarms()) {
    if (alarm.alarm() != etcdserverpb::CORRUPT) continue;
    etcdserverpb::AlarmRequest request;
    request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
    request.set_alarm(alarm.alarm());
    request.set_memberid(alarm.memberid());
    cluster.call(kAlarmPath, request.SerializeAsString(), bytes);
  }
}

}  // namespace

std::string restore_again(RestoredCluster& cluster, const Restoration& backup, Findings& findings) {
  disarm_corrupt_alarms(cluster);
  RunningArchiver archiver(cluster);
  const std::optional<std::uint32_t> first = archiver.catch_up(0);
  const RestoredCluster::Log first_log = cluster.log();

  if (std::string wrong = cluster.restore(); !wrong.empty()) return wrong;
  cluster.interrupt_start();
  if (std::string wrong = cluster.wait_until_ready(); !wrong.empty()) return wrong;
  disarm_corrupt_alarms(cluster);
  if (archiver.is_refused && findings.exempt(Exemption::restored_archive_refused)) return {};
  if (!first || !archiver.catch_up(*first)) return "the archiver does not begin a new history after a restore";

  const MakeApplication make = [&backup](const io::World& world) { return backup.make_application(world, {}, {}); };
  const auto check_end = [&](std::optional<std::uint64_t> history, const RestoredCluster::Log& log) -> std::string {
    const base::Result<ArchivedState> end = state_at_end(archiver.files(), history, make);
    if (!end) return "after a restore, the end of a history cannot be restored (" + end.error().detail + ")";
    const bool was_there = log.contains(end->index) && log.at(end->index).state == end->hash;
    return was_there ? "" : "after a restore, the archive gives a state that its history never had";
  };
  const std::string wrong = check_end(*first, first_log);
  return wrong.empty() ? check_end(archiver.catch_up(*first), cluster.log()) : wrong;
}

}  // namespace sim
