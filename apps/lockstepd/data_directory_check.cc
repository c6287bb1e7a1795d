#include "apps/lockstepd/data_directory_check.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "apps/lockstepd/etcd_files.h"
#include "apps/lockstepd/log_directory.h"
#include "apps/lockstepd/paths.h"
#include "apps/lockstepd/volume_names.h"
#include "core/etcd/auth/jwt_options.h"
#include "core/etcd/restore/restore.h"

namespace lockstepd {
namespace {

namespace fs = std::filesystem;

// The files and directories that the member's settings name, and the files that its stdout and stderr go to.
class OwnPaths {
 public:
  OwnPaths(const Settings& settings, const Options& options) {
    for (const std::string& path : {settings.file, std::string("/proc/self/fd/1"), std::string("/proc/self/fd/2")}) add(path);
    for (const auto& [flag, value] : settings.values) {
      const bool is_path = flag.ends_with("-file") || flag.ends_with("-dir") || flag.ends_with("cert") || flag.ends_with("-key");
      if (is_path && flag != "data-dir") add(value);
    }
    for (const std::string& output : options.log.outputs) {
      LogOptions alone;
      alone.outputs = {output};
      if (has_log_files(alone)) add(output);
    }
    if (const base::Result<etcd::TokenOptions> token = etcd::parse_token_options(settings.get("auth-token"))) {
      for (const char* const key : {"priv-key", "pub-key"}) add(token->get(key));
    }
    for (const auto* const addresses : {&options.config.listen_client, &options.config.listen_http, &options.config.listen_metrics}) {
      for (const io::Address& address : *addresses) {
        if (address.host.find('/') != std::string::npos) add(address.host);  // a unix socket
      }
    }
  }

  bool has_any_within(const fs::path& place) const {
    const fs::path resolved = resolved_path(place);
    return std::any_of(paths_.begin(), paths_.end(), [&](const fs::path& path) { return is_within(path, resolved); });
  }

 private:
  // A file may be a link: both the link and its target count.
  void add(const std::string& text) {
    if (text.empty()) return;
    const fs::path path = normal_path(text);
    paths_.push_back(resolved_path(path.parent_path()) / path.filename());
    paths_.push_back(resolved_path(path));
  }

  std::vector<fs::path> paths_;
};

tl::unexpected<base::Error> holds_foreign(const fs::path& entry, const std::string& path, const std::string& why) {
  return base::fail(base::Code::invalid, "data directory " + path + " contains \"" + entry.filename().string() + "\" but no lockstepd WAL" +
                                             why + "; set --data-dir to an empty directory");
}

// An entry of a directory that has no log yet.
base::Status check_new_entry(const fs::path& entry, const std::string& path, const OwnPaths& own) {
  const std::string name = entry.filename();
  if (name == etcd::kUnfinishedRestore) {
    return holds_foreign(entry, path, " (a restore was interrupted: delete the directory and restore again)");
  }
  if (is_etcd_database(entry)) return holds_foreign(entry, path, " (it looks like a backup; restore it with `lockstep snapshot restore`)");
  if (is_made_by_member(name) || is_marker(entry) || is_of_volume(name) || own.has_any_within(entry)) return {};
  // The member's own files show that this is the intended directory. Others come with them: rotated logs, a CA's key, an installer's notes.
  std::error_code error;
  if (own.has_any_within(path) && !fs::is_directory(entry, error) && !name.starts_with('.')) return {};
  return holds_foreign(entry, path, "");
}

// Whatever it holds, `member` is etcd's unless it is the marker or the operator keeps our log there.
base::Status check_etcd_directory(const Options& options) {
  const fs::path member = fs::path(options.data_directory) / kEtcdDirectory;
  std::error_code error;
  if (!fs::exists(fs::symlink_status(member, error)) || is_marker(member)) return {};
  for (const std::string& log : {options.data_directory + "/wal", options.log_directory}) {
    if (!log.empty() && fs::is_directory(member, error) && is_within(resolved_path(log), resolved_path(member))) return {};
  }
  return base::fail(base::Code::invalid, "data directory " + options.data_directory +
                                             " contains \"member\", which looks like etcd's own data; restore its snap/db into a new directory with "
                                             "`lockstep snapshot restore`, or move it elsewhere if you do not need it");
}

void warn_of_volume(const std::string& path, const std::vector<std::string>& names, std::vector<std::string>& warnings) {
  for (const std::string& name : names) {
    if (is_of_volume(name)) warnings.push_back("data directory " + path + " contains \"" + name + "\", which lockstepd did not create and ignores");
  }
}

base::Status check_entries(const Settings& settings, const Options& options, std::vector<std::string>& warnings) {
  const std::string& path = options.data_directory;
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!fs::exists(status)) return {};
  if (!fs::is_directory(status)) {
    return base::fail(base::Code::invalid, "data directory " + path + " is not a directory; choose another with --data-dir");
  }
  const base::Result<std::vector<std::string>> names = list_directory(path);
  if (!names) return base::fail(names.error().code, "data directory " + names.error().detail);
  if (base::Status checked = check_etcd_directory(options); !checked) return checked;
  const bool has_log = std::binary_search(names->begin(), names->end(), "wal");  // a log of ours, or the log says that it is not
  const OwnPaths own(settings, options);
  for (const std::string& name : *names) {
    const fs::path entry = fs::path(path) / name;
    if (base::Status checked = check_no_etcd_data(entry); !checked) return checked;
    if (base::Status checked = has_log ? base::Status() : check_new_entry(entry, path, own); !checked) return checked;
  }
  warn_of_volume(path, *names, warnings);
  if (const base::Result<std::vector<std::string>> in_log = list_directory(path + "/wal")) warn_of_volume(path + "/wal", *in_log, warnings);
  return {};
}

}  // namespace

base::Result<std::vector<std::string>> prepare_data_directory(const Settings& settings, const Options& options) {
  base::Result<std::vector<std::string>> warnings = look_at_data_directory(settings, options);
  if (!warnings) return warnings;
  std::error_code error;
  fs::create_directories(normal_path(options.data_directory).parent_path(), error);
  if (!error) return warnings;
  return base::fail(base::Code::io, "data directory " + options.data_directory + " cannot be created: " + error.message() +
                                        "; choose another with --data-dir");
}

base::Result<std::vector<std::string>> look_at_data_directory(const Settings& settings, const Options& options) {
  std::vector<std::string> warnings;
  if (base::Status checked = check_entries(settings, options, warnings); !checked) return base::fail(checked.error());
  if (const auto place = look_at_log_directory(options.data_directory, options.log_directory); !place) return base::fail(place.error());
  return warnings;
}

}  // namespace lockstepd
