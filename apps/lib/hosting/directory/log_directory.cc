#include "apps/lib/hosting/directory/log_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "apps/lib/hosting/settings/options.h"
#include "core/node/lineage/record.h"
#include "core/node/repair/files.h"
#include "core/node/restore/restore.h"
#include "core/peer/seen_peers.h"
#include "io/real/data_directory.h"
#include "io/real/errors.h"
#include "storage/wal/format.h"

namespace hosting::inline lockstep_internal {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kLogName = "wal";

std::unexpected<base::Error> refused(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

// The contents of a directory, ignoring the names in volume_names.h.
struct Content {
  bool exists = false;
  bool has_log = false;      // docs/formats/wal.md, "Names"
  std::string foreign_name;  // a name that is not part of a WAL, if there is one
  bool is_empty() const { return !has_log && foreign_name.empty(); }
};

base::Result<Content> inspect_wal_directory(const Program& program, const fs::path& path) {
  Content content;
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!fs::exists(status)) return content;
  content.exists = true;
  if (!fs::is_directory(status)) return refused("WAL directory " + path.string() + " is not a directory; choose another path");
  const base::Result<std::vector<std::string>> names = list_directory(path);
  if (!names) return base::fail(names.error().code, "WAL directory " + names.error().detail);
  for (const std::string& name : *names) {
    if (const std::optional<wal::FileName> file = wal::parse_file_name(name)) {
      content.has_log |= file->kind != wal::FileKind::unfinished;
    } else if (!is_of_volume(name)) {
      if (base::Status checked = program.check_entry(path / name); !checked) return base::fail(checked.error());
      content.foreign_name = name;
    }
  }
  return content;
}

bool has_store(const std::string& data_directory) {
  const std::vector<std::string> names = list_directory(data_directory).value_or(std::vector<std::string>());
  return std::any_of(names.begin(), names.end(), [](const std::string& name) { return name.starts_with("store-"); });
}

// Earlier versions made `wal` a link to itself for `--wal-dir DATA/wal`. Such a link holds nothing.
bool is_link_loop(const fs::path& link) {
  std::error_code error;
  return !fs::exists(link, error) && error == std::errc::too_many_symbolic_link_levels;
}

// A member creates its WAL before its store. So the WAL is elsewhere, or its disk is not mounted. A new WAL would make this a different
// member.
std::unexpected<base::Error> missing_in(const std::string& place, const std::string& data_directory) {
  return refused("the WAL of this member is missing: there is none in " + place + ", but there is a store in " + data_directory +
                 "; mount the WAL's disk, or set --wal-dir to its directory");
}

// Returns the shell command that moves the WAL to `to`.
std::string move_command(const fs::path& from, const LogPlace& to, const Content& there) {
  return there.exists ? "mv " + from.string() + "/* " + to.directory + "/" : "mv " + from.string() + " " + to.directory;
}

base::Result<io::real::Descriptor> lock(const std::string& directory) {
  io::real::Descriptor descriptor(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!descriptor.is_open()) return base::fail(io::real::error_of(errno, "WAL directory " + directory + " cannot be opened"));
  // Some file systems cannot lock directories. The data directory is locked in any case.
  if (::flock(descriptor.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return base::fail(base::Code::unavailable,
                      "WAL directory " + directory + " is in use by another process or member; each needs its own");
  }
  return descriptor;
}

std::unexpected<base::Error> cannot_use(const std::string& what, const std::error_code& error) {
  return base::fail(base::Code::io, "--wal-dir: " + what + ": " + error.message() + "; choose another directory, or remove the flag");
}

base::Status make_link(const std::string& data_directory, const LogPlace& place) {
  if (base::Status made = make_log_directory(place.directory); !made) return made;
  std::error_code error;
  const auto failed = [&](const std::string& what) { return cannot_use(what, error); };
  // Create the link under a temporary name and rename it, so that a crash leaves either the old link or the new one.
  const fs::path link = fs::path(data_directory) / kLogName;
  const fs::path beside = fs::path(data_directory) / ".wal-link";
  fs::remove(beside, error);
  fs::create_directory_symlink(place.directory, beside, error);
  if (error) return failed("the link " + beside.string() + " cannot be created");
  if (fs::is_directory(fs::symlink_status(link, error))) fs::remove(link, error);  // succeeds only if it is empty
  fs::rename(beside, link, error);
  if (error) return failed("the link " + link.string() + " cannot be created");
  const io::real::Descriptor above(::open(data_directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (above.is_open() && ::fsync(above.get()) == 0) return {};
  error = std::error_code(errno, std::generic_category());
  return failed("the link " + link.string() + " cannot be synced to disk");
}

// Checks the case in which the WAL stays where `wal` points, which is `current`.
base::Result<LogPlace> check_wal_in_place(const Program& program, const std::string& data_directory, const fs::path& current) {
  const fs::path link = fs::path(data_directory) / kLogName;
  const base::Result<Content> here = inspect_wal_directory(program, link);
  if (!here) return base::fail(here.error());
  if (!here->foreign_name.empty())
    return refused((link / here->foreign_name).string() + ": not a WAL file; move it out of the WAL directory");
  const bool is_dangling = current != link && !here->exists;
  if (is_dangling || (!here->has_log && has_store(data_directory))) return missing_in(current, data_directory);
  return LogPlace{normal_path(current), here->has_log, false};
}

}  // namespace

bool is_made_by_member(std::string_view name) {
  return name == io::real::kLockFileName || name == "fixtures" || name == kFlightDirectoryName || name == peer::SeenPeers::kDirectory ||
         name == node::kRepairsDirectory || name == node::kQuarantineDirectory || name == node::kLineageDirectory || name == "crashes" ||
         name == io::real::kAdminSocketName || name.starts_with("store-");
}

base::Result<std::string> log_link_target(const std::string& data_directory, const std::string& log_directory) {
  if (log_directory.empty()) return std::string();
  const fs::path data = resolved_path(data_directory);
  const fs::path given = normal_path(log_directory);
  const fs::path log = resolved_path(given, data / kLogName);
  if (log == data || is_within(log, data / kLogName)) return std::string();
  std::error_code error;
  if (fs::equivalent(log, data / kLogName, error)) return std::string();  // linked already, or a bind mount
  // For example etcd's default, member/wal, on a member that first started without the flag.
  if (is_within(log, data / kEtcdDirectory) && is_marker(data / kEtcdDirectory)) return std::string();
  const std::string advice = "; choose a dedicated directory, such as " + (normal_path(data_directory) / kLogName).string();
  if (is_within(data, log)) return refused("--wal-dir: " + given.string() + " contains the data directory" + advice);
  const std::string name = is_within(log, data) ? log.lexically_relative(data).begin()->string() : "";
  if (is_made_by_member(name) || name == kSecondMarker || name == node::kUnfinishedRestore) {
    return refused("--wal-dir: the member needs the name " + (data / name).string() + " for another purpose" + advice);
  }
  return given.string();
}

base::Status make_log_directory(const std::string& directory) {
  std::error_code error;
  const auto failed = [&](const std::string& what, int error_number) { return cannot_use(what, {error_number, std::generic_category()}); };
  fs::create_directories(fs::path(directory).parent_path(), error);
  if (error) return cannot_use(directory + " cannot be created", error);
  if (::mkdir(directory.c_str(), io::real::kDirectoryMode) != 0 && errno != EEXIST) return failed(directory + " cannot be created", errno);
  const io::real::Descriptor made(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!made.is_open() || ::access(directory.c_str(), W_OK) != 0) return failed(directory + " is not writable", errno);
  if (const int error_number = io::real::sync_names_above(made); error_number != 0) {
    return failed("the directory entry of " + directory + " cannot be synced to disk", error_number);
  }
  return {};
}

base::Result<LogPlace> look_at_log_directory(const Program& program, const std::string& data_directory, const std::string& log_directory) {
  std::error_code error;
  const fs::path link = fs::path(data_directory) / kLogName;
  const bool is_linked = fs::is_symlink(link, error) && !is_link_loop(link);
  // The current location of the WAL, if there is one.
  const fs::path current = is_linked ? (fs::path(data_directory) / fs::read_symlink(link, error)).lexically_normal() : link;
  const base::Result<std::string> target = log_link_target(data_directory, log_directory);
  if (!target) return base::fail(target.error());
  if (target->empty()) return check_wal_in_place(program, data_directory, current);

  LogPlace place{*target, false, true};
  const base::Result<Content> there = inspect_wal_directory(program, place.directory);
  if (!there) return base::fail(there.error());
  const base::Result<Content> here = inspect_wal_directory(program, link);
  if (!here) return base::fail(here.error());
  if (!there->foreign_name.empty()) {
    return refused("--wal-dir: " + place.directory + " contains \"" + there->foreign_name + "\", which is not a " + program.name() +
                   " WAL file; choose an empty directory");
  }
  if (!here->is_empty() && there->has_log) {
    return refused("--wal-dir: there is a WAL in " + place.directory + ", but the WAL of this member is in " + current.string() +
                   "; use that directory, or an empty one");
  }
  if (!here->is_empty()) {
    return refused("--wal-dir: the WAL of this member is in " + current.string() + "; stop the member, run `" +
                   move_command(current, place, *there) + "`, and start it again");
  }
  if (there->has_log && !has_store(data_directory)) {
    return refused("--wal-dir: " + place.directory + " contains the WAL of another member: the data directory " + data_directory +
                   " has no store for it; choose an empty directory");
  }
  if (!there->has_log && has_store(data_directory)) return missing_in(place.directory, data_directory);
  place.has_log = there->has_log;
  return place;
}

base::Result<io::real::Descriptor> use_log_directory(const Program& program, const std::string& data_directory,
                                                     const std::string& log_directory) {
  const base::Result<LogPlace> place = look_at_log_directory(program, data_directory, log_directory);
  if (!place) return base::fail(place.error());
  const fs::path link = fs::path(data_directory) / kLogName;
  std::error_code error;
  if (is_link_loop(link) && !fs::remove(link, error)) return cannot_use("the link " + link.string() + " cannot be removed", error);
  if (place->needs_link) {
    if (base::Status linked = make_link(data_directory, *place); !linked) return base::fail(linked.error());
  }
  if (!fs::is_symlink(link, error)) return io::real::Descriptor();  // the lock of the data directory covers it
  return lock(link);
}

}  // namespace hosting
