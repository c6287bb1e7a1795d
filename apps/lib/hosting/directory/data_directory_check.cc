#include "apps/lib/hosting/directory/data_directory_check.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "apps/lib/hosting/directory/log_directory.h"
#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "core/node/restore/restore.h"

namespace hosting::inline lockstep_internal {
namespace {

namespace fs = std::filesystem;

// Where lockstepd keeps etcd's files after an import: in the data directory, and after a dot in that of --wal-dir.
constexpr std::string_view kKeptByImport = "before-import";

// The files and directories that the member's settings name, and the files that its stdout and stderr go to.
class OwnPaths {
 public:
  OwnPaths(const Settings& settings, const Member& member) {
    for (const std::string& path : {settings.file, std::string("/proc/self/fd/1"), std::string("/proc/self/fd/2")}) add(path);
    for (const auto& [flag, value] : settings.values) {
      const bool is_path = flag.ends_with("-file") || flag.ends_with("-dir") || flag.ends_with("cert") || flag.ends_with("-key");
      if (is_path && flag != "data-dir") add(value);
    }
    for (const std::string& output : member.options.log.outputs) {
      LogOptions alone;
      alone.outputs = {output};
      if (has_log_files(alone)) add(output);
    }
    for (const std::string& file : settings.program->key_files(settings)) add(file);
    for (const auto* const addresses :
         {&member.config.listen_client, &member.config.listen_http, &member.config.listen_interim, &member.config.listen_metrics}) {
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

std::unexpected<base::Error> holds_foreign(const Program& program, const fs::path& entry, const std::string& path, const std::string& why) {
  return base::fail(base::Code::invalid, "data directory " + path + " contains \"" + entry.filename().string() + "\" but no " +
                                             program.name() + " WAL" + why + "; set --data-dir to an empty directory");
}

// An entry of a directory that has no log yet.
base::Status check_new_entry(const Program& program, const fs::path& entry, const std::string& path, const OwnPaths& own) {
  const std::string name = entry.filename();
  if (name == node::kUnfinishedRestore) {
    return holds_foreign(program, entry, path, " (a restore was interrupted: delete the directory and restore again)");
  }
  if (program.is_backup(entry))
    return holds_foreign(program, entry, path, " (it looks like a backup; restore it with `lockstep snapshot restore`)");
  if (name == kServiceFile && !service_of(path).empty()) return {};
  if (is_made_by_member(name) || is_marker(entry) || is_of_volume(name) || own.has_any_within(entry)) return {};
  // The member's own files show that this is the intended directory. Others come with them: rotated logs, a CA's key, an installer's notes.
  std::error_code error;
  if (own.has_any_within(path) && !fs::is_directory(entry, error) && !name.starts_with('.')) return {};
  return holds_foreign(program, entry, path, "");
}

std::unexpected<base::Error> belongs_to(const Program& program, const std::string& path, const std::string& owner) {
  return base::fail(base::Code::invalid, "data directory " + path + " belongs to " + owner + ", but " + program.name() + " serves " +
                                             (program.is_etcd() ? "etcd's API" : program.service()) + "; choose another with --data-dir");
}

// A service writes its name before anything else, so a member's files without a name are lockstepd's.
base::Status check_owner(const Program& program, const std::string& path, const std::vector<std::string>& names) {
  const std::string owner = service_of(path);
  if (owner == program.service()) return {};
  if (!owner.empty()) return belongs_to(program, path, "the service " + owner);
  const bool has_data = std::any_of(names.begin(), names.end(), [&](const std::string& name) {
    return name == "wal" || name.starts_with("store-") || is_marker(fs::path(path) / name);
  });
  const auto has = [&names](std::string_view name) { return std::find(names.begin(), names.end(), name) != names.end(); };
  if (!has_data || (has(node::kUnfinishedRestore) && !has("wal"))) return {};  // check_new_entry() explains the second case
  return belongs_to(program, path, "lockstepd (it has no file \"service\" with a service's name)");
}

// Whatever it holds, `member` is etcd's unless it is the marker or the operator keeps our log there.
base::Status check_etcd_directory(const Program& program, const ProcessOptions& options) {
  const fs::path member = fs::path(options.data_directory) / kEtcdDirectory;
  std::error_code error;
  if (!fs::exists(fs::symlink_status(member, error)) || is_marker(member)) return {};
  for (const std::string& log : {options.data_directory + "/wal", options.log_directory}) {
    if (!log.empty() && fs::is_directory(member, error) && is_within(resolved_path(log), resolved_path(member))) return {};
  }
  if (!program.is_etcd()) return belongs_to(program, options.data_directory, "etcd (it contains \"member\")");
  return base::fail(base::Code::invalid,
                    "data directory " + options.data_directory +
                        " contains \"member\", which looks like etcd's own data but has no snap/db to import; copy etcd's whole data "
                        "directory, or move it elsewhere if you do not need it");
}

void warn_of_volume(const Program& program, const std::string& path, const std::vector<std::string>& names,
                    std::vector<std::string>& warnings) {
  for (const std::string& name : names) {
    if (is_of_volume(name) && name.substr(1) != kKeptByImport)
      warnings.push_back(("data directory " + path + " contains \"").append(name) + "\", which " + program.name() +
                         " did not create and ignores");
  }
}

base::Status check_entries(const Settings& settings, const Member& member, std::vector<std::string>& warnings) {
  const Program& program = *settings.program;
  const ProcessOptions& options = member.options;
  const std::string& path = options.data_directory;
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!fs::exists(status)) return {};
  if (!fs::is_directory(status)) {
    return base::fail(base::Code::invalid, "data directory " + path + " is not a directory; choose another with --data-dir");
  }
  const base::Result<std::vector<std::string>> names = list_directory(path);
  if (!names) return base::fail(names.error().code, "data directory " + names.error().detail);
  if (base::Status checked = check_owner(program, path, *names); !checked) return checked;
  if (base::Status checked = check_etcd_directory(program, options); !checked) return checked;
  // A log of ours, or the log says that it is not. After an import, the link to --wal-dir may still be missing.
  const bool has_log =
      std::binary_search(names->begin(), names->end(), "wal") || std::binary_search(names->begin(), names->end(), kKeptByImport);
  const OwnPaths own(settings, member);
  for (const std::string& name : *names) {
    const fs::path entry = fs::path(path) / name;
    if (base::Status checked = program.check_entry(entry); !checked) return checked;
    if (base::Status checked = has_log ? base::Status() : check_new_entry(program, entry, path, own); !checked) return checked;
  }
  warn_of_volume(program, path, *names, warnings);
  if (const base::Result<std::vector<std::string>> in_log = list_directory(path + "/wal"))
    warn_of_volume(program, path + "/wal", *in_log, warnings);
  return {};
}

}  // namespace

base::Result<std::vector<std::string>> prepare_data_directory(const Settings& settings, const Member& member) {
  const ProcessOptions& options = member.options;
  base::Result<std::vector<std::string>> warnings = look_at_data_directory(settings, member);
  if (!warnings) return warnings;
  std::error_code error;
  fs::create_directories(normal_path(options.data_directory).parent_path(), error);
  if (!error) return warnings;
  return base::fail(base::Code::io, "data directory " + options.data_directory + " cannot be created: " + error.message() +
                                        "; choose another with --data-dir");
}

base::Result<std::vector<std::string>> look_at_data_directory(const Settings& settings, const Member& member) {
  const ProcessOptions& options = member.options;
  std::vector<std::string> warnings;
  if (base::Status checked = check_entries(settings, member, warnings); !checked) return base::fail(checked.error());
  if (const auto place = look_at_log_directory(*settings.program, options.data_directory, options.log_directory); !place)
    return base::fail(place.error());
  return warnings;
}

}  // namespace hosting
