// lockstep snapshot restore: creates the data directory of a new member from a backup.
#include <csignal>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "apps/lockstep/snapshot/advertised_check.h"
#include "apps/lockstep/snapshot/backup_source.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstep/snapshot/new_data_directory.h"
#include "apps/lockstep/snapshot/restore_options.h"
#include "apps/runs/progress_line.h"
#include "core/etcd/restore/checksum.h"
#include "core/etcd/restore/restore.h"
#include "core/etcd/server/options.h"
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

class UntilInterrupted final : public etcd::RestoreTimeouts {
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
  const std::time_t now = std::time(nullptr);
  char time[32];
  std::strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%SZ", std::gmtime(&now));
  std::fprintf(stderr, "%s\tinfo\t%.*s\t%s\n", time, static_cast<int>(message.size()), message.data(),
               fields.dump(-1, ' ', false, Fields::error_handler_t::replace).c_str());
}

void log_members(const etcd::InitialIds& ids) {
  for (const auto& [id, member] : ids.members) {
    log_line("added member",
             {{"cluster-id", to_text(ids.cluster)}, {"added-peer-id", to_text(id)}, {"added-peer-peer-urls", member.peer_urls}});
  }
}

base::Result<etcd::RestoredRows> restore(const RestoreOptions& options) {
  base::Result<NewDataDirectory> place = NewDataDirectory::create(options.data_directory, options.log_directory);
  if (!place) return base::fail(place.error());
  base::Result<BackupSource> source = BackupSource::open(options.file);
  if (!source) return base::fail(source.error());
  // Check the file type first: for a file that is not a backup, "no checksum" would be a misleading error.
  const base::Result<etcd::BackupFile> file = etcd::BackupFile::open(*source);
  if (!file) return base::fail(base::Error{file.error().code, options.file + ": " + file.error().detail});
  if (base::Status whole = options.skips_checksum ? base::Status() : etcd::check_checksum(*source); !whole)
    return base::fail(whole.error());

  log_line("restoring snapshot", {{"path", options.file}, {"data-dir", options.data_directory}});
  etcd::RestorePlan plan;
  plan.ids = etcd::initial_ids(options.config);
  plan.revision_bump = options.revision_bump;
  plan.store = etcd::store_options(options.config.tuning);
  plan.log = etcd::log_options(options.config.tuning);
  UntilInterrupted timeouts;
  io::real::RealWorld world(place->directory(), {});
  log_line("Trimming membership information from the backend...", Fields::object());
  base::Result<etcd::RestoredRows> restored = etcd::restore_member(world.world().disk, world.world().random, *file, plan, timeouts);
  world.abandon();
  timeouts.clear_line();
  if (!restored) return base::fail(restored.error().code, "data-dir \"" + options.data_directory + "\": " + restored.error().detail);
  place->keep();
  log_members(plan.ids);
  log_line("restored snapshot", {{"path", options.file},
                                 {"data-dir", options.data_directory},
                                 {"member-id", to_text(plan.ids.self)},
                                 {"cluster-id", to_text(plan.ids.cluster)},
                                 {"revision", restored->revision},
                                 {"compact-revision", restored->compacted}});
  if (restored->missing_lease_count > 0) {
    std::fprintf(stderr, "Warning: %llu leases are missing from the backup; their keys are attached to leases that never expire\n",
                 static_cast<unsigned long long>(restored->missing_lease_count));
  }
  return restored;
}

int restore_snapshot(const runs::Flags& flags) {
  const base::Result<RestoreOptions> options = restore_options(flags);
  if (!options)
    return snapshot_error(options.error().code == base::Code::invalid ? kSnapshotBadArguments : kSnapshotFailed, options.error().detail);
  if (base::Status fits = check_advertised_urls(options->config); !fits) return snapshot_error(kSnapshotFailed, fits.error().detail);
  const base::Result<etcd::RestoredRows> restored = restore(*options);
  if (restored) return kSnapshotGood;
  return snapshot_error(is_interrupted != 0 ? kSnapshotInterrupted : kSnapshotFailed, restored.error().detail);
}

}  // namespace

runs::Command snapshot_restore_command() {
  return {.name = "snapshot restore",
          .arguments = "FILE",
          .summary = "create a data directory from a backup",
          .description =
              "Creates the data directory of a new member from a backup of Lockstep or of etcd 3.4 or later. To restore a cluster, "
              "run the command once per member, with the same file and the same --initial-cluster. Then start each member with "
              "--data-dir.",
          .flags = restore_flags(),
          .example = "snapshot restore backup.db --data-dir restored.etcd",
          .exit_codes = "0 success; 1 the restore failed; 5 it was interrupted; 128 invalid command line.",
          .run = restore_snapshot,
          .print_error = snapshot_usage_error};
}

}  // namespace lockstep
