// lockstep snapshot restore: the data directory of a new member, from a backup.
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

// The second signal ends the process at once.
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

std::string restore_usage() {
  return "lockstep snapshot restore FILE [FLAGS]\n\n"
         "Makes the data directory of a member from a backup of etcd 3.4 or later, or of Lockstep. For a cluster it is run once for each member, with\n"
         "the same file and the same --initial-cluster. Start the members with --data-dir.\n\n" +
         restore_flags_help();
}

// As etcd's tools log: scripts wait for some of these lines.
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
  // First what kind of file it is: whatever else it may be has no checksum either.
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
  UntilInterrupted patience;
  io::real::RealWorld world(place->directory(), {});
  log_line("Trimming membership information from the backend...", Fields::object());
  base::Result<etcd::RestoredRows> restored = etcd::restore_member(world.world().disk, world.world().random, *file, plan, patience);
  world.abandon();
  patience.clear_line();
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
    std::fprintf(stderr, "Warning: %llu leases of keys are not in the backup; these keys stay, on leases that do not run out\n",
                 static_cast<unsigned long long>(restored->missing_lease_count));
  }
  return restored;
}

}  // namespace

int run_snapshot_restore(const std::vector<std::string>& arguments) {
  const base::Result<Flags> flags = parse_restore_flags(arguments);
  if (!flags) return snapshot_error(kSnapshotBadArguments, flags.error().detail);
  if (flags->has("help")) {
    std::printf("%s", restore_usage().c_str());
    return kSnapshotGood;
  }
  const base::Result<RestoreOptions> options = restore_options(*flags);
  if (!options)
    return snapshot_error(options.error().code == base::Code::invalid ? kSnapshotBadArguments : kSnapshotFailed, options.error().detail);
  if (base::Status fits = check_advertised_urls(options->config); !fits) return snapshot_error(kSnapshotFailed, fits.error().detail);
  const base::Result<etcd::RestoredRows> restored = restore(*options);
  if (restored) return kSnapshotGood;
  return snapshot_error(is_interrupted != 0 ? kSnapshotInterrupted : kSnapshotFailed, restored.error().detail);
}

}  // namespace lockstep
