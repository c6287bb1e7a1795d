#include "apps/lockstepd/data_directory_check.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "apps/flight/shelf.h"
#include "apps/lockstepd/volume_names.h"
#include "core/etcd/restore/restore.h"

namespace lockstepd {
namespace {

namespace fs = std::filesystem;

// What stands there before the log does: a member died in its first moments. It makes its own certificates and its recording first.
bool may_stand_before_the_log(const std::string& name) {
  return name == "LOCK" || name == "fixtures" || name == flight::kShelfName || name.starts_with("store-");
}

base::Result<std::vector<std::string>> names_in(const std::string& path) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) names.push_back(at->path().filename());
  if (error) return base::fail(base::Code::io, "data directory " + path + " cannot be read: " + error.message());
  std::sort(names.begin(), names.end());
  return names;
}

std::string why_it_is_there(const std::string& name) {
  if (name == "member") return " (it looks like etcd's own; `lockstep snapshot restore` takes its member/snap/db)";
  if (name == etcd::kUnfinishedRestore) return " (a restore was cut short: delete the directory, and restore again)";
  return "";
}

void warn_of_volume(const std::string& path, const std::vector<std::string>& names, std::vector<std::string>& warnings) {
  for (const std::string& name : names) {
    if (is_of_volume(name)) warnings.push_back("data directory " + path + " holds \"" + name + "\", which is not lockstepd's; it is left alone");
  }
}

}  // namespace

base::Result<std::vector<std::string>> prepare_data_directory(const std::string& path) {
  std::error_code error;
  const fs::path parent = fs::path(path).lexically_normal().parent_path();
  if (!parent.empty()) fs::create_directories(parent, error);
  if (error) {
    return base::fail(base::Code::io, "data directory " + path + " cannot be created: " + error.message() +
                                          "; name another place with --data-dir");
  }
  return look_at_data_directory(path);
}

base::Result<std::vector<std::string>> look_at_data_directory(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  std::vector<std::string> warnings;
  if (!fs::exists(status)) return warnings;
  if (!fs::is_directory(status)) {
    return base::fail(base::Code::invalid, "data directory " + path + " is not a directory; name another place with --data-dir");
  }
  const base::Result<std::vector<std::string>> names = names_in(path);
  if (!names) return base::fail(names.error());
  warn_of_volume(path, *names, warnings);
  if (std::binary_search(names->begin(), names->end(), "wal")) {  // a log of ours, or the log says that it is not
    if (const base::Result<std::vector<std::string>> in_log = names_in(path + "/wal")) warn_of_volume(path + "/wal", *in_log, warnings);
    return warnings;
  }
  const auto stranger = std::find_if(names->begin(), names->end(),
                                     [](const std::string& name) { return !may_stand_before_the_log(name) && !is_of_volume(name); });
  if (stranger == names->end()) return warnings;
  return base::fail(base::Code::invalid, "data directory " + path + " holds \"" + *stranger + "\" and no log of lockstepd" +
                                             why_it_is_there(*stranger) +
                                             "; name an empty one with --data-dir");
}

}  // namespace lockstepd
