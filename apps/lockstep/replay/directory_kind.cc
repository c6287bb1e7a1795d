#include "apps/lockstep/replay/directory_kind.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <vector>

#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "apps/lib/runs/shell_word.h"
#include "apps/lockstepd/etcd_files.h"
#include "core/etcd/restore/restore.h"

namespace lockstep {
namespace {

namespace fs = std::filesystem;

using EntryNames = std::vector<std::string>;

bool has(const EntryNames& names, std::string_view name) { return std::find(names.begin(), names.end(), name) != names.end(); }

bool has_ending(const EntryNames& names, std::string_view ending) {
  return std::any_of(names.begin(), names.end(), [&](const std::string& name) { return name.ends_with(ending); });
}

bool has_store(const EntryNames& names) {
  return std::any_of(names.begin(), names.end(), [](const std::string& name) { return name.starts_with("store-"); });
}

base::Result<EntryNames> names_in(const fs::path& path) {
  EntryNames names;
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    std::string name = at->path().filename();
    if (!hosting::is_of_volume(name) && !hosting::is_marker(at->path())) names.push_back(std::move(name));
  }
  std::sort(names.begin(), names.end());
  if (!error) return names;
  const std::string advice = error == std::errc::permission_denied ? "; run this command as the member's user or as root" : "";
  return base::fail(base::Code::io, path.string() + " cannot be read: " + error.message() + advice);
}

// Returns etcd's database file if the path is an etcd data directory or part of one, and otherwise an empty string.
std::string database_of_etcd(const fs::path& path, const EntryNames& names) {
  std::error_code error;
  fs::path snap;
  if (has(names, "member")) snap = path / "member/snap";
  else if (has(names, "snap")) snap = path / "snap";
  else if (has_ending(names, ".wal")) snap = path.parent_path() / "snap";
  else if (has(names, "db") && path.filename() == "snap") snap = path;
  return !snap.empty() && fs::exists(snap / "db", error) ? (snap / "db").string() : std::string();
}

std::unexpected<base::Error> is_not(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

}  // namespace

base::Status check_data_directory(const std::string& given) {
  const fs::path path = (fs::path(given) / "").lexically_normal().parent_path();
  const std::string name = path.string();
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (status.type() == fs::file_type::not_found) return base::fail(base::Code::not_found, given + ": no such directory");
  if (status.type() == fs::file_type::none) return base::fail(base::Code::io, given + " cannot be accessed: " + error.message());
  if (!fs::is_directory(status)) return is_not(given + " is neither a trace of a simulated run nor a data directory");

  const base::Result<EntryNames> names = names_in(path);
  if (!names) return base::fail(names.error());
  if (const std::string database = database_of_etcd(path, *names); !database.empty()) {
    return is_not(name + " belongs to etcd, not lockstepd: `lockstep snapshot status " + runs::shell_word(database) +
                  "` describes its data, and `lockstep snapshot restore` creates a lockstepd member from that file");
  }
  if (has(*names, node::kUnfinishedRestore)) {
    return is_not(name + " was left by an interrupted restore: delete the directory and restore again");
  }
  if (const std::string service = hosting::service_of(path); !service.empty()) {
    return base::fail(base::Code::not_found,
                      name + " is a data directory of the service " + service +
                          ", whose code this tool does not contain; to replay its flight recording, run the service's "
                          "own program with `replay " +
                          runs::shell_word(name) + "`");
  }
  const bool is_part =
      has_ending(*names, ".log") || has_ending(*names, ".spare") || (has(*names, "db") && path.filename().string().starts_with("store-"));
  if (is_part && !has(*names, "wal")) {
    return is_not(name + " is only part of a data directory: use its parent, " +
                  (path.has_parent_path() ? path.parent_path().string() : ".."));
  }
  const fs::path log = path / "wal";
  if (fs::is_symlink(fs::symlink_status(log, error)) && !fs::exists(log, error)) {
    return is_not("the WAL of this member is missing: " + log.string() + " links to " + fs::read_symlink(log, error).string() +
                  ", which does not exist; mount the WAL's disk, or copy the WAL to that path");
  }
  if (has(*names, "wal")) {
    for (const std::string& one : *names) {
      if (base::Status checked = lockstepd::check_no_etcd_data(path / one); !checked) return checked;
    }
    return {};
  }
  if (has_store(*names)) return is_not(name + " has a store but no WAL: " + log.string() + " is missing; move the WAL back there");
  if (names->empty() || *names == EntryNames{"LOCK"}) return is_not(name + " is empty: no member has started there");
  return is_not(name + " is not a member's data directory: it contains \"" + names->front() + "\" but no WAL");
}

}  // namespace lockstep
