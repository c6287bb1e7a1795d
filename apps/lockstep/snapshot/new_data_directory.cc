#include "apps/lockstep/snapshot/new_data_directory.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include "apps/lib/hosting/directory/log_directory.h"
#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "core/node/restore/restore.h"

namespace lockstep {

namespace {

namespace fs = std::filesystem;

std::unexpected<base::Error> not_possible(std::string text) { return base::fail(base::Code::io, std::move(text)); }

// The file system and killed restores may leave entries that hold no data.
bool is_empty(const std::string& path) {
  std::error_code error;
  fs::directory_iterator at(path, error);
  const auto counts = [](const fs::directory_entry& entry) {
    const std::string name = entry.path().filename();
    if (name == io::real::kLockFileName || name == io::real::kAdminSocketName) return false;
    return !hosting::is_of_volume(name) && !hosting::is_marker(entry.path());
  };
  return !error && std::none_of(fs::begin(at), fs::end(at), counts);
}

// Explains why the directory is not empty, if the reason is known. Only a running member holds the lock.
std::string why_not_empty(const std::string& path) {
  std::error_code error;
  const std::string lock = path + "/" + std::string(io::real::kLockFileName);
  if (fs::exists(path + "/" + std::string(node::kUnfinishedRestore), error))
    return ": an earlier restore into it was interrupted; delete the directory";
  constexpr const char* kHasData = ": move it away, and keep it until the restored cluster serves";
  if (!fs::exists(lock, error)) return fs::exists(path + "/wal", error) ? kHasData : "";
  const base::Result<io::real::DataDirectory> held = io::real::DataDirectory::open(path);
  return !held && held.error().code == base::Code::unavailable ? ": a running member uses it" : kHasData;
}

}  // namespace

base::Result<NewDataDirectory> NewDataDirectory::create(const std::string& path, const std::string& log_path, const std::string& service) {
  std::error_code error;
  const bool is_there = fs::exists(fs::symlink_status(path, error));
  if (is_there && !is_empty(path)) {
    return base::fail(base::Code::invalid, "data-dir \"" + path + "\" not empty or could not be read" + why_not_empty(path));
  }
  const base::Result<std::string> log = hosting::log_link_target(path, log_path);
  if (!log) return base::fail(log.error());
  if (!log->empty() && fs::exists(fs::symlink_status(*log, error)))
    return base::fail(base::Code::invalid, "wal-dir \"" + log_path + "\" exists");
  fs::create_directories(hosting::normal_path(path).parent_path(), error);
  if (error) return not_possible("data-dir \"" + path + "\" cannot be created: " + error.message());
  base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(path);
  if (!directory) return base::fail(directory.error());
  NewDataDirectory made(std::move(*directory), !is_there);
  if (base::Status prepared = made.prepare(*log, service); !prepared) return base::fail(prepared.error());
  return made;
}

// After this step, no server can start from the remains of a killed restore. The file `service` is durable before any data is written.
base::Status NewDataDirectory::prepare(const std::string& log_path, const std::string& service) {
  const fs::path path = directory_.path();
  std::error_code error;
  fs::create_directory(path / node::kUnfinishedRestore, error);
  if (error) return not_possible("data-dir \"" + path.string() + "\" is not writable: " + error.message());
  if (!log_path.empty()) {
    log_path_ = log_path;
    if (base::Status made = hosting::make_log_directory(log_path); !made) return made;
    fs::create_directory_symlink(log_path, path / node::kUnfinishedLog, error);
    if (error) return not_possible("data-dir \"" + path.string() + "\" cannot hold a link to the WAL directory: " + error.message());
  }
  if (base::Status named = service.empty() ? base::Status() : hosting::write_service_file(directory_, service); !named) return named;
  return hosting::write_marker(directory_);
}

// restore_rows() has already removed its own files.
NewDataDirectory::~NewDataDirectory() {
  if (is_kept_) return;
  const std::string& path = directory_.path();
  std::error_code ignored;
  fs::remove(path + "/" + std::string(node::kUnfinishedLog), ignored);
  fs::remove(path + "/" + std::string(node::kUnfinishedRestore), ignored);
  if (!log_path_.empty()) {
    // If the WAL directory is inside the data directory, its parents are new too.
    const fs::path data = hosting::resolved_path(path);
    fs::path log = hosting::resolved_path(log_path_);
    while (fs::remove(log, ignored) && log.parent_path() != data && hosting::is_within(log, data)) log = log.parent_path();
  }
  for (const std::string_view name : {hosting::kEtcdDirectory, hosting::kSecondMarker}) {
    if (const fs::path marker = fs::path(path) / name; hosting::is_marker(marker)) fs::remove(marker, ignored);
  }
  // write_service_file() writes it under a hidden name first.
  for (const char* const prefix : {"/", "/."}) fs::remove(path + prefix + std::string(hosting::kServiceFile), ignored);
  fs::remove(path + "/" + std::string(io::real::kLockFileName), ignored);
  if (is_made_here_) fs::remove(path, ignored);
}

}  // namespace lockstep
