#include "apps/lockstepd/etcd_importer.h"

#include <fcntl.h>
#include <sys/file.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/lib/hosting/daemon/daemon.h"
#include "apps/lib/hosting/daemon/process/supervisor.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "apps/lockstepd/etcd_disks.h"
#include "apps/lockstepd/etcd_files.h"
#include "apps/lockstepd/options.h"
#include "core/base/assert.h"
#include "core/etcd/import/conversion.h"
#include "core/etcd/import/directory_switch.h"
#include "core/etcd/import/import.h"
#include "io/real/data_directory.h"
#include "io/real/signals.h"
#include "io/real/world.h"
#include "io/tls/secure_network.h"
#include "io/with_network.h"

namespace lockstepd {
namespace {

namespace fs = std::filesystem;
using io::real::DataDirectory;

Options options_of(const Settings& settings, const Host& host) {
  Parsed<Options> options = make_valid_options(settings, host, false);
  ASSERT(options.has_value());  // the daemon has validated these settings
  return std::move(*options);
}

std::unexpected<base::Error> cannot_import(const Options& options, const base::Error& error) {
  return base::fail(error.code, "cannot import etcd's data directory " + options.data_directory + ": " + error.detail);
}

// etcd locks its database while it runs. This lock keeps it from starting. Returns nullopt if it runs.
std::optional<io::real::Descriptor> lock_database(const Options& options) {
  const fs::path path = fs::path(options.data_directory) / etcd::kEtcdDatabase;
  io::real::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.is_open() && ::flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) return std::nullopt;
  return file;
}

// The member would refuse to start beside further data of etcd, so the import refuses before it changes anything.
base::Status check_other_entries(const Options& options) {
  const fs::path wal = options.log_directory.empty() ? fs::path() : resolved_path(options.log_directory);
  for (const std::string& name : list_directory(options.data_directory).value_or(std::vector<std::string>())) {
    const fs::path entry = fs::path(options.data_directory) / name;
    if (name == etcd::kEtcdMemberDirectory || name == etcd::kUnfinishedImport || is_within(wal, resolved_path(entry))) continue;
    if (base::Status checked = check_no_etcd_data(entry); !checked) return checked;
  }
  return {};
}

// The disks of the data directory and of --wal-dir.
class Disks {
 public:
  explicit Disks(io::real::RealWorld& world) : loop_(world.loop()), data_(world.disk()) {}

  base::Result<etcd::ImportDisks> open(const Options& options) {
    if (options.log_directory.empty()) return etcd::ImportDisks{data_, data_};
    const fs::path inside = normal_path(options.log_directory).lexically_relative(normal_path(options.data_directory));
    if (is_within(inside, etcd::kEtcdMemberDirectory)) return etcd::ImportDisks{data_, data_, inside.string()};
    if (inside == "wal") return etcd::ImportDisks{data_, data_, "wal"};
    base::Result<DataDirectory> directory = DataDirectory::open_unlocked(options.log_directory);
    if (!directory) return base::fail(directory.error().code, "--wal-dir: " + directory.error().detail);
    wal_.emplace(real_wal_.emplace(loop_, wal_directory_.emplace(std::move(*directory))));
    return etcd::ImportDisks{data_, *wal_, ".", "."};
  }

 private:
  io::real::RealLoop& loop_;
  VolumeDisk data_;
  std::optional<DataDirectory> wal_directory_;
  std::optional<io::real::RealDisk> real_wal_;
  std::optional<VolumeDisk> wal_;
};

// One import, until it ends or a signal arrives.
class ImportRun final : private node::RestoreTimeouts, private io::real::SignalHandler, private io::Completion {
 public:
  ImportRun(const Options& options, const DataDirectory& directory, const LogOptions& log)
      : options_(options),
        world_(directory,
               {.level = options.log_level, .caller = program().name(), .descriptor = 2, .format = log.format, .writer = log.writer}) {}
  ImportRun(const ImportRun&) = delete;
  ImportRun& operator=(const ImportRun&) = delete;

  base::Result<int> run() {
    const base::Result<std::vector<std::string>> warnings = check_etcd_disks(options_.data_directory, options_.log_directory);
    if (!warnings) return base::fail(warnings.error());
    for (const std::string& warning : *warnings) world_.world().observer.log(io::Level::warn, warning);
    Disks disks(world_);
    const base::Result<etcd::ImportDisks> opened = disks.open(options_);
    if (!opened) return base::fail(opened.error());
    io::tls::SecureNetwork network(world_.world());
    if (base::Status secured = secure_network(options_.tls, world_.observer(), network); !secured) return base::fail(secured.error());
    if (options_.shares_ports) world_.network().share_ports();
    Supervisor supervisor(world_.world().clock);
    supervisor.on_starting();
    etcd::Import import(io::with_network(world_.world(), network), *opened, options_.config, *this, *this);
    const io::real::StopSignals signals(world_.loop(), *this);
    import.start();
    on_timer();
    world_.run();
    world_.abandon();  // waits for the job, which undoes its work after a signal
    if (!status_) return base::fail(status_.error());
    return signal_.load();
  }

 private:
  // A job calls these two.
  bool is_over() override { return signal_ != 0; }
  void on_rows(std::uint64_t written, std::uint64_t all) override { percent_ = all == 0 ? 0 : static_cast<int>(100 * written / all); }

  void on_timer() {
    if (percent_ >= 0) world_.world().observer.log(io::Level::info, "importing etcd's database", {{"percent", std::int64_t{percent_}}});
    world_.world().clock.arm(timer_, world_.world().clock.now() + std::chrono::seconds(2));
  }
  void on_stop_signal(int signal) override {
    world_.world().observer.log(io::Level::info, "received signal; stopping the import");
    signal_ = signal;
    world_.stop();
  }
  void complete(base::Status status) override {
    status_ = std::move(status);
    world_.stop();
  }

  const Options& options_;
  io::real::RealWorld world_;
  base::Status status_;
  std::atomic<int> signal_ = 0;
  std::atomic<int> percent_ = -1;  // the share of rows written; negative until the store is being written
  io::Timer timer_{[this] { on_timer(); }};
};

base::Result<std::string> describe_files(const Options& options) {
  const base::Result<DataDirectory> directory = DataDirectory::open_unlocked(options.data_directory);
  if (!directory) return base::fail(directory.error());
  io::real::RealWorld world(*directory, {});
  Disks disks(world);
  const base::Result<etcd::ImportDisks> opened = disks.open(options);
  const base::Result<etcd::EtcdDirectory> found = opened ? etcd::read_for_import(*opened, options.config) : base::fail(opened.error());
  if (!found) return base::fail(found.error());
  const base::Result<etcd::ImportEstimate> estimate = etcd::estimate_import(*opened, world.world().random, *found, options.config);
  if (!estimate) return base::fail(estimate.error());

  const etcd::EtcdLog& log = found->log;
  std::string text = "imports etcd's data: member " + base::to_text(log.identity.member) + " of cluster " +
                     base::to_text(log.identity.cluster) + "\n  database: revision " + std::to_string(estimate->revision) +
                     ", applied index " + base::to_text(found->applied) + "\n  WAL: ends at term " + base::to_text(log.last.term) +
                     ", index " + base::to_text(log.last.index) + "; " + std::to_string(estimate->command_count) +
                     " requests are not in the database\n  disk space needed: " + std::to_string((estimate->bytes_needed >> 20U) + 1) +
                     " MiB\n";
  for (const auto& [id, member] : found->members.current) {
    if (id == log.identity.member) continue;
    text +=
        (member.is_learner ? "  learner " : "  waits for voting member ") + base::to_text(id) + " at " + member.peer_urls.front() + "\n";
  }
  if (const std::string warning = etcd::v2_warning(*found); !warning.empty()) text += "warning: " + warning + "\n";
  return text;
}

bool has_entry(const ProcessOptions& options, std::string_view name) {
  std::error_code error;
  return fs::exists(fs::path(options.data_directory) / name, error);
}

}  // namespace

bool EtcdImporter::is_needed(const ProcessOptions& options) const {
  return has_entry(options, etcd::kEtcdDatabase) || has_entry(options, etcd::kUnfinishedImport);
}

base::Result<std::string> EtcdImporter::describe(const Settings& settings, const Host& host) const {
  const Options options = options_of(settings, host);
  if (has_entry(options, etcd::kUnfinishedImport)) return "imports etcd's data, after undoing an import that was interrupted\n";
  const base::Result<std::vector<std::string>> disk_warnings = check_etcd_disks(options.data_directory, options.log_directory);
  if (!disk_warnings) return cannot_import(options, disk_warnings.error());
  if (base::Status checked = check_other_entries(options); !checked) return cannot_import(options, checked.error());
  const std::optional<io::real::Descriptor> lock = lock_database(options);
  const base::Result<std::string> files = describe_files(options);
  if (lock && !files) return cannot_import(options, files.error());
  std::string text = files.value_or("imports etcd's data\n");
  for (const std::string& warning : *disk_warnings) text += "warning: " + warning + "\n";
  if (lock) return text;
  // The files change while they are read, so an error proves nothing.
  return text + "warning: etcd is running on this directory, and must stop first" +
         (files ? "\n" : "; meanwhile the check failed: " + files.error().detail + "\n");
}

base::Result<int> EtcdImporter::run(const Settings& settings, const Host& host, const LogOptions& log) const {
  const Options options = options_of(settings, host);
  const std::optional<io::real::Descriptor> lock = lock_database(options);
  if (!lock)
    return cannot_import(options, {base::Code::unavailable, "another process, probably etcd, is using it; stop that process first"});
  if (base::Status checked = check_other_entries(options); !checked) return cannot_import(options, checked.error());
  const bool had_lock_file = has_entry(options, io::real::kLockFileName);
  const base::Result<DataDirectory> directory = DataDirectory::open(options.data_directory);
  if (!directory) return base::fail(directory.error());
  const base::Result<int> signal = ImportRun(options, *directory, log).run();
  std::error_code ignored;
  if (!had_lock_file && is_needed(options)) fs::remove(fs::path(options.data_directory) / io::real::kLockFileName, ignored);
  return signal ? signal : cannot_import(options, signal.error());
}

}  // namespace lockstepd
