// lockstep snapshot restore: creates the data directory of a new member from a backup.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "apps/lib/client/backup_source.h"
#include "apps/lib/runs/progress_line.h"
#include "apps/lib/runs/time_text.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/snapshot/advertised_check.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstep/snapshot/corruption_warning.h"
#include "apps/lockstep/snapshot/new_data_directory.h"
#include "apps/lockstep/snapshot/pending_work.h"
#include "apps/lockstep/snapshot/restore_options.h"
#include "core/base/format.h"
#include "core/etcd/restore/checksum.h"
#include "core/etcd/restore/restore.h"
#include "core/etcd/server/options.h"
#include "core/node/restore/restore.h"
#include "core/service/backup/backup_file.h"
#include "io/real/world.h"

namespace lockstep {

namespace {

using Fields = nlohmann::ordered_json;

volatile std::sig_atomic_t is_interrupted = 0;

// A second signal ends the process immediately.
void interrupt(int signal) {
  is_interrupted = 1;
  std::signal(signal, SIG_DFL);
}

class UntilInterrupted final : public node::RestoreTimeouts {
 public:
  UntilInterrupted() {
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, interrupt);
  }
  bool is_over() override { return is_interrupted != 0; }
  void on_rows(std::uint64_t written, std::uint64_t all) override { progress_.show(written, all); }
  void clear_line() { progress_.clear(); }

 private:
  runs::ProgressLine progress_{"restoring", "rows", true};
};

// Logs in the format of etcd's tools, because scripts wait for some of these lines.
void log_line(std::string_view message, const Fields& fields) {
  base::println(stderr, "{}\tinfo\t{}\t{}", runs::rfc3339_text(std::chrono::system_clock::now()), message,
                fields.dump(-1, ' ', false, Fields::error_handler_t::replace));
}

void log_members(const node::InitialIds& ids) {
  for (const auto& [id, member] : ids.members) {
    log_line("added member",
             {{"cluster-id", to_text(ids.cluster)}, {"added-peer-id", to_text(id)}, {"added-peer-peer-urls", member.peer_urls}});
  }
}

// Writes the member into `place` by calling `write`, and logs the steps. `write` returns the fields that describe the restored state.
using WriteMember = std::function<base::Result<Fields>(const io::World&, const node::RestoreTarget&, node::RestoreTimeouts&)>;
base::Status restore_into(NewDataDirectory& place, const RestoreOptions& options, const WriteMember& write) {
  log_line("restoring snapshot", {{"path", options.file}, {"data-dir", options.data_directory}});
  const node::RestoreTarget target{node::initial_ids(options.config), node::store_options(options.config.tuning),
                                   node::log_options(options.config.tuning)};
  UntilInterrupted timeouts;
  io::real::RealWorld world(place.directory(), {});
  log_line("Trimming membership information from the backend...", Fields::object());
  const base::Result<Fields> state = write(world.world(), target, timeouts);
  world.abandon();
  timeouts.clear_line();
  if (!state) return base::fail(state.error().code, "data-dir \"" + options.data_directory + "\": " + state.error().detail);
  place.keep();
  log_members(target.ids);
  Fields fields{{"path", options.file},
                {"data-dir", options.data_directory},
                {"member-id", to_text(target.ids.self)},
                {"cluster-id", to_text(target.ids.cluster)}};
  fields.update(*state);
  log_line("restored snapshot", fields);
  return {};
}

base::Status restore_etcd(const RestoreOptions& options, base::Result<BackupSource>& source) {
  base::Result<NewDataDirectory> place = NewDataDirectory::create(options.data_directory, options.log_directory);
  if (!place) return base::fail(place.error());
  if (!source) return base::fail(source.error());
  // Check the file type first: for a file that is not a backup, "no checksum" would be a misleading error.
  const base::Result<etcd::BackupFile> file = etcd::BackupFile::open(*source);
  if (!file) return base::fail(base::Error{file.error().code, options.file + ": " + file.error().detail});
  if (base::Status whole = options.skips_checksum ? base::Status() : etcd::check_checksum(*source); !whole) return whole;

  std::uint64_t missing_lease_count = 0;
  const auto write = [&](const io::World& world, const node::RestoreTarget& target,
                         node::RestoreTimeouts& timeouts) -> base::Result<Fields> {
    const etcd::RestorePlan plan{target.ids, options.revision_bump, target.store, target.log};
    const base::Result<etcd::RestoredRows> restored = etcd::restore_member(world.disk, world.random, *file, plan, timeouts);
    if (!restored) return base::fail(restored.error());
    missing_lease_count = restored->missing_lease_count;
    return Fields{{"revision", restored->revision}, {"compact-revision", restored->compacted}};
  };
  if (base::Status restored = restore_into(*place, options, write); !restored) return restored;
  if (missing_lease_count > 0) {
    base::println(stderr, "Warning: {} leases are missing from the backup; their keys are attached to leases that never expire",
                  missing_lease_count);
  }
  return {};
}

constexpr std::string_view kHoldNotice =
    "The cluster will hold its timers, tasks and outboxes, because the original may have run them. Unless this is a side copy, run "
    "`lockstep snapshot release` once it serves.";

// The file is verified before anything is created, because the defaults of the flags depend on the service that it names.
base::Status restore_service(const runs::Flags& flags, BackupSource& source) {
  const base::Result<service::BackupFile> file = service::BackupFile::open(source, flags.has("skip-hash-check"));
  if (!file) return base::fail(file.error().code, flags.words()[0] + ": " + file.error().detail);
  const service::BackupSummary& summary = file->summary();
  if (summary.may_be_corrupt && !flags.has(kAllowCorruptFlag)) {
    return base::fail(base::Code::invalid,
                      "the backup was saved during the CORRUPT alarm, and may lack acknowledged writes; "
                      "use another backup, or insist with --allow-corrupt");
  }
  const base::Result<RestoreOptions> options = restore_options(flags, summary.service);
  if (!options) return base::fail(options.error());
  base::Result<NewDataDirectory> place = NewDataDirectory::create(options->data_directory, options->log_directory, summary.service);
  if (!place) return base::fail(place.error());

  std::string pending_text;
  const auto rows = [&](node::RowConsumer& consumer) {
    PendingWork pending(consumer);
    base::Status visited = file->visit_restored(pending);
    pending_text = pending.summary();
    return visited;
  };
  const auto write = [&](const io::World& world, const node::RestoreTarget& target,
                         node::RestoreTimeouts& timeouts) -> base::Result<Fields> {
    if (base::Status restored = service::restore_member(world, rows, target, timeouts); !restored) return base::fail(restored.error());
    return Fields{{"service", summary.service}, {"version", summary.version}, {"rows", summary.row_count}};
  };
  if (base::Status restored = restore_into(*place, *options, write); !restored) return restored;
  base::println(stderr, "{}\n{}", printable(pending_text), kHoldNotice);
  return {};
}

int restore_snapshot(const runs::Flags& flags) {
  const base::Result<RestoreOptions> options = restore_options(flags);
  if (!options)
    return snapshot_error(options.error().code == base::Code::invalid ? kSnapshotBadArguments : kSnapshotFailed, options.error().detail);
  if (base::Status fits = check_advertised_urls(options->config); !fits) return snapshot_error(kSnapshotFailed, fits.error().detail);
  base::Result<BackupSource> source = BackupSource::open(options->file);
  const bool is_service = source && service::looks_like_backup(*source);
  if (is_service && options->revision_bump > 0) {
    return snapshot_usage_error(options->file +
                                " is the backup of a service, which has no revisions; remove --bump-revision and --mark-compacted");
  }
  if (source && !is_service && flags.has("hold")) {
    return snapshot_usage_error(options->file + " is not the backup of a service, so it has no timers, tasks or outboxes; remove --hold");
  }
  const base::Status restored = is_service ? restore_service(flags, *source) : restore_etcd(*options, source);
  if (restored) {
    warn_of_corruption(options->file);
    return kSnapshotGood;
  }
  return snapshot_error(is_interrupted != 0 ? kSnapshotInterrupted : kSnapshotFailed, restored.error().detail);
}

}  // namespace

runs::Command snapshot_restore_command() {
  return {
      .name = "snapshot restore",
      .arguments = "FILE",
      .summary = "create a data directory from a backup",
      .description =
          "Creates the data directory of a new member from a backup of lockstepd, of etcd 3.4 or later, or of your own service. To restore a cluster, "
          "run the command once per member, with the same file and the same --initial-cluster. Then start each member with "
          "--data-dir. A restored service holds its timers, tasks and outboxes until `snapshot release`.",
      .flags = restore_flags(),
      .example = "snapshot restore backup.db --data-dir restored.etcd",
      .exit_codes = "0 success; 1 the restore failed; 5 it was interrupted; 128 invalid command line.",
      .run = restore_snapshot,
      .print_error = snapshot_usage_error};
}

}  // namespace lockstep
