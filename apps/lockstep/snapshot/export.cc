// lockstep snapshot export: writes the data directory of a stopped member as a backup that etcd restores.
//
// A store lags behind its WAL. So the command applies the WAL to a copy of the store, and leaves the member's own files as they are.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/lib/client/part_file.h"
#include "apps/lib/hosting/directory/markers.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstep/snapshot/member_copy.h"
#include "apps/lockstep/snapshot/skipping_rows.h"
#include "core/api/membership.pb.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/etcd/backup/backup_writer.h"
#include "core/etcd/command.h"
#include "core/etcd/config.h"
#include "core/etcd/state/state_machine.h"
#include "core/node/repair/files.h"
#include "core/node/server/options.h"
#include "core/replica/command.h"
#include "io/real/world.h"
#include "storage/sqlite/directory.h"
#include "storage/sqlite/salvage.h"
#include "storage/wal/salvage.h"
#include "storage/wal/wal.h"

namespace lockstep {

namespace {

struct Exported {
  base::EntryId last;  // the last entry of the member's log
  std::int64_t revision = 0;
  Skipped skipped;
  std::vector<std::string> unreadable_files;
};

// What an export does about damage.
enum class Damage : std::uint8_t {
  fails,
  skipped,
  // Damage in the middle of SQLite's `-wal` hides the later commits, although the database may have them all. The store's checks at the
  // start show whether it is complete without that file.
  skipped_without_store_wal,
};

// Runs etcd's state machine on the files of one directory, without Raft.
class OfflineMember final : private replica::StateMachineListener,
                            private io::Completion,
                            private node::CommitWait,
                            private sqlite::RowWork {
 public:
  OfflineMember(const io::real::DataDirectory& directory, PartFile& file, Damage damage)
      : world_(directory, {.level = io::Level::error}), file_(file), damage_(damage), machine_(world_.world(), store_options_) {
    world_.disk().skip_syncs();  // the files are a temporary copy
  }
  OfflineMember(const OfflineMember&) = delete;
  OfflineMember& operator=(const OfflineMember&) = delete;
  ~OfflineMember() override { world_.abandon(); }

  base::Result<Exported> write_backup() {
    const base::Result<wal::Recovered> log = recover_log();
    if (!log) return base::fail(log.error());
    const wal::State& state = log->state;
    if (state.last() == base::EntryId())
      return base::fail(base::Code::invalid, "this member has received no data yet; export another member");
    const base::Result<std::vector<node::RepairRecord>> repairs = node::read_repairs(world_.disk());
    if (!repairs) return base::fail(repairs.error());
    const node::RepairRecord* const fence = node::find_fence(*repairs, state.identity.member, state.store_mark.generation);
    // No checksum shows which values of a diverged store are wrong.
    const bool has_diverged = fence != nullptr && fence->cause == node::RepairCause::divergence;
    if (has_diverged || (fence != nullptr && damage_ == Damage::fails)) {
      return base::fail(has_diverged ? base::Code::invalid : base::Code::damaged,
                        "this member has fenced its store (" + fence->reason + "); export another member");
    }
    if (base::Status salvaged = salvage_store(state.store_mark); !salvaged) return base::fail(salvaged.error());
    machine_.set_identity(state.identity.cluster, state.identity.member);
    machine_.open(state.store_mark, state.start.last_dropped.index.next(), *this, *this);
    wait();
    for (const base::Entry& entry : state.entries) {
      if (status_ && entry.id.index > machine_.applied()) apply(entry);
    }
    downgrade(state.last().term);
    if (status_ && machine_.wait_for_commit(*this)) wait();
    if (!status_) return base::fail(status_.error());

    base::Result<std::unique_ptr<sqlite::RowSnapshot>> rows = machine_.take_rows(2);
    if (!rows) return base::fail(rows.error());
    rows_ = std::move(*rows);
    writer_.emplace(machine_.backend(), etcd::BackupMoment{rows_->applied(), machine_.cleared()});
    if (base::Status submitted = rows_->submit(*this); !submitted) return base::fail(submitted.error());
    wait();
    if (!status_) return base::fail(status_.error());
    return Exported{state.last(), machine_.revision(), std::move(skipped_), {}};
  }

 private:
  base::Result<wal::Recovered> recover_log() {
    base::Result<wal::Recovered> log = wal::recover(world_.disk(), world_.world().random, {}, {});
    if (log || log.error().code != base::Code::damaged || damage_ == Damage::fails) return log;
    // This loses nothing: it works only if the store holds the entries of the damaged segments.
    if (!wal::drop_history(world_.disk(), world_.world().random, {})) return log;
    return wal::recover(world_.disk(), world_.world().random, {}, {});
  }

  base::Status salvage_store(const base::StoreMark& mark) {
    if (damage_ == Damage::fails) return {};
    if (damage_ == Damage::skipped_without_store_wal) {
      const std::string store = sqlite::directory_of(store_options_.directory_prefix, mark.generation);
      if (base::Status removed = world_.disk().remove(store + "/db-wal"); !removed) return removed;
    }
    return sqlite::salvage(world_.disk(), world_.world().random, store_options_, mark, damaged_value_placeholder());
  }

  // The whole log counts, because the commit index on disk lags behind what clients have seen.
  void apply(const base::Entry& entry) {
    base::Result<replica::Effect> effect;
    if (entry.kind == base::EntryKind::command) {
      const base::Result<replica::DecodedCommand> command = replica::decode_command(entry.bytes());
      effect = command ? machine_.apply({entry.id, command->requester, command->bytes}, nullptr) : base::fail(command.error());
    } else if (entry.kind == base::EntryKind::configuration) {
      const base::Result<raft::Configuration> members = raft::decode_configuration(entry.bytes());
      effect = members ? base::Result<replica::Effect>(machine_.apply_configuration(entry.id, *members)) : base::fail(members.error());
    } else {
      machine_.apply_empty(entry.id);
    }
    for (world_.run_turn({}); effect && machine_.is_within_entry(); world_.run_turn({})) effect = machine_.go_on(nullptr);
    if (!effect) complete(base::fail(effect.error()));
  }

  // etcd 3.6 does not start on data of version 3.7, although the schema is the same. Older releases ignore the version.
  void downgrade(base::Term term) {
    const auto run_command = [&](etcd::CommandKind kind, const google::protobuf::MessageLite& message) {
      const auto record = std::make_shared<const std::string>(replica::encode_command({1, {}, 0}, etcd::encode_command(kind, message)));
      if (status_) apply({{term, machine_.applied().next()}, base::EntryKind::command, record});
    };
    membershippb::DowngradeInfoSetRequest job;
    job.set_enabled(true);
    job.set_ver("3.6.0");
    membershippb::ClusterVersionSetRequest version;
    version.set_ver(job.ver());
    run_command(etcd::CommandKind::downgrade, job);
    run_command(etcd::CommandKind::set_cluster_version, version);
    run_command(etcd::CommandKind::downgrade, membershippb::DowngradeInfoSetRequest());
  }

  base::Status run(sqlite::Rows& stored) override {
    constexpr std::size_t kPieceBytes = 1U << 20U;
    SkippingRows rows(stored);
    if (base::Status found = damage_ == Damage::fails ? base::Status() : rows.find_damaged_values(); !found) return found;
    skipped_ = rows.skipped();
    base::Result<bool> has_more = true;
    while (has_more && *has_more) has_more = writer_->measure_some(rows, kPieceBytes);
    if (has_more) has_more = true;
    for (std::string piece; has_more && *has_more; piece.clear()) {
      has_more = writer_->write_some(rows, kPieceBytes, piece);
      if (base::Status written = file_.write(piece); !written) return written;
    }
    return has_more ? file_.write(writer_->checksum()) : base::fail(has_more.error());
  }

  // Runs turns until the next completion.
  void wait() {
    while (!std::exchange(is_complete_, false)) world_.run_turn(std::chrono::seconds(1));
  }
  void complete(base::Status status) override {
    if (status_) status_ = std::move(status);
    is_complete_ = true;
  }
  void finished(const base::Status& done) override { complete(done); }
  void on_committed() override { complete({}); }
  void on_failed(const base::Error& error) override { complete(base::fail(error)); }
  void on_durable(const base::StoreMark& /*mark*/) override {}
  void on_room() override {}

  io::real::RealWorld world_;
  PartFile& file_;
  const Damage damage_;
  const sqlite::BackendOptions store_options_ = node::store_options(etcd::ServerConfig().tuning);
  etcd::StateMachine machine_;
  std::unique_ptr<sqlite::RowSnapshot> rows_;
  std::optional<etcd::BackupWriter> writer_;
  Skipped skipped_;
  base::Status status_;  // the first error
  bool is_complete_ = false;
};

// Replaces whatever is at `copy_path` with a copy of the member, and exports that.
base::Result<Exported> export_copy(const std::string& path, const std::string& copy_path, PartFile& file, Damage damage) {
  std::error_code error;
  std::filesystem::remove_all(copy_path, error);
  const base::Result<io::real::DataDirectory> copy = io::real::DataDirectory::open(copy_path);
  if (!copy) return base::fail(copy.error());
  const base::Result<std::vector<std::string>> unreadable =
      copy_member_files(path, copy_path, damage == Damage::fails ? Unreadable::fails : Unreadable::becomes_zeros);
  if (!unreadable) return base::fail(unreadable.error());
  base::Result<Exported> exported = OfflineMember(*copy, file, damage).write_backup();
  if (exported) exported->unreadable_files = *unreadable;
  return exported;
}

base::Result<Exported> export_member(const std::string& path, const std::string& target, bool skips_damage) {
  std::error_code error;
  if (std::filesystem::is_directory(path + "/member/snap", error)) return base::fail(base::Code::invalid, "it holds etcd's data already");
  if (!std::filesystem::is_directory(path + "/wal", error))
    return base::fail(base::Code::invalid, "it has no WAL; pass lockstepd's --data-dir, with the disk of its --wal-dir mounted");
  if (!hosting::service_of(path).empty()) return base::fail(base::Code::invalid, "it belongs to a service, whose data etcd cannot restore");
  const base::Result<io::real::DataDirectory> member = io::real::DataDirectory::open_read_only(path);
  if (!member && member.error().code == base::Code::unavailable)
    return base::fail(base::Code::unavailable, "its member is running; stop it, or use `lockstep snapshot save`");
  if (!member) return base::fail(member.error());
  base::Result<PartFile> file = PartFile::create(target);  // its lock also covers the copy
  if (!file) return base::fail(file.error());

  const std::string copy_path = target + ".part-copy";
  base::Result<Exported> exported = export_copy(path, copy_path, *file, skips_damage ? Damage::skipped : Damage::fails);
  if (skips_damage && !exported && exported.error().code == base::Code::damaged && file->is_empty()) {
    base::Result<Exported> second = export_copy(path, copy_path, *file, Damage::skipped_without_store_wal);
    if (second) exported = std::move(second);
  }
  std::filesystem::remove_all(copy_path, error);
  if (const base::Status finished = exported ? file->finish() : base::Status(); !finished) return base::fail(finished.error());
  return exported;
}

void print_losses(const Exported& exported) {
  for (const std::string& path : exported.unreadable_files) {
    const char* const risk = path.starts_with("wal/") ? "; the last writes may be missing" : "";
    base::println("Skipped unreadable sectors of {}{}", path, risk);
  }
  for (const auto& [key, value] : exported.skipped.keys) {
    base::println("Skipped the damaged value of key \"{}\" at revision {}; {}", base::escaped(key), value.revision,
                  value.is_current ? "it was the current value, so the backup lacks this key" : "it was no longer the current value");
  }
  if (exported.skipped.compacted > 0) base::println("The backup has no history before revision {}", exported.skipped.compacted);
}

int export_snapshot(const runs::Flags& flags) {
  if (flags.words().size() != 1 || flags.words()[0].empty() || flags.text("data-dir").empty())
    return snapshot_usage_error("snapshot export expects one argument <filename>, and --data-dir");
  const base::Result<Exported> exported = export_member(flags.text("data-dir"), flags.words()[0], flags.has("skip-damaged"));
  if (!exported) {
    const bool may_skip = exported.error().code == base::Code::damaged && !flags.has("skip-damaged");
    return snapshot_error(kSnapshotFailed, "cannot export " + flags.text("data-dir") + ": " + exported.error().detail +
                                               (may_skip ? ". Add --skip-damaged to save what is intact" : ""));
  }
  print_losses(*exported);
  base::println("Snapshot saved at {}\nRevision {}; the member's log ends at term {}, index {}", flags.words()[0], exported->revision,
                base::to_text(exported->last.term), base::to_text(exported->last.index));
  return kSnapshotGood;
}

}  // namespace

runs::Command snapshot_export_command() {
  return {.name = "snapshot export",
          .arguments = "FILE",
          .summary = "save a backup from the directory of a stopped member",
          .description =
              "Writes everything in a stopped lockstepd member's store and WAL as a backup for etcd 3.4 to 3.7 or for Lockstep. "
              "Of a stopped cluster, only the voting member with the highest term, and then the highest index, is certain to have "
              "every acknowledged write. The command only reads the directory, and needs space for a temporary copy of it beside FILE.",
          .flags = {{"data-dir", "DIR", "the member's data directory"},
                    {"skip-damaged", "", "leave out damaged values and the history before them, and print their keys"}},
          .example = "snapshot export backup.db --data-dir /var/lib/etcd",
          .exit_codes = "0 the backup was saved; 1 it failed; 128 invalid command line.",
          .run = export_snapshot,
          .print_error = snapshot_usage_error};
}

}  // namespace lockstep
