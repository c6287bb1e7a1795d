#include "apps/lib/hosting/daemon/process/directory_identity.h"

#include <sys/stat.h>

#include <filesystem>
#include <system_error>

namespace hosting::inline lockstep_internal {

namespace {

flight::FileId id_at(int directory, const char* name) {
  struct stat status{};
  if (::fstatat(directory, name, &status, 0) != 0) return {};
  return {status.st_dev, status.st_ino};
}

flight::FileId id_of_path(const std::string& path) { return flight::status_of(path).value_or(flight::FileStatus()).id; }

std::unexpected<base::Error> moved_away(const std::string& what, const std::string& path) {
  return base::fail(base::Code::invalid,
                    "the " + what + " that this member uses is no longer at " + path + "; move it back, or mount it again");
}

}  // namespace

DirectoryIdentity identify(const io::real::DataDirectory& directory) {
  return {id_at(directory.descriptor(), "."), id_at(directory.descriptor(), "wal")};
}

base::Status check_paths(const DirectoryIdentity& identity, const std::string& data_path) {
  if (id_of_path(data_path) != identity.data) return moved_away("data directory", data_path);
  if (id_of_path(data_path + "/wal") != identity.wal) return moved_away("WAL directory", data_path + "/wal");
  return {};
}

base::Status check_wal(const DirectoryIdentity& identity, const io::real::DataDirectory& directory) {
  if (identify(directory).wal != identity.wal) return moved_away("WAL directory", directory.path() + "/wal");
  return {};
}

base::Status check_open_files(const std::string& data_path) {
  namespace fs = std::filesystem;
  constexpr std::string_view kDeleted = " (deleted)";  // the kernel's suffix (proc(5))
  std::error_code error;
  const std::string stores = (fs::canonical(data_path, error) / "store-").string();
  const std::string wal = (fs::canonical(data_path + "/wal", error) / "").string();
  if (error) return moved_away("WAL directory", data_path + "/wal");
  for (fs::directory_iterator link("/proc/self/fd", error); !error && link != fs::directory_iterator(); link.increment(error)) {
    std::error_code closed;  // another thread may have closed it meanwhile
    const std::string path = fs::read_symlink(link->path(), closed).string();
    if (!path.ends_with(kDeleted) || !(path.starts_with(stores) || path.starts_with(wal))) continue;
    return base::fail(base::Code::invalid, path.substr(0, path.size() - kDeleted.size()) +
                                               " was deleted while this member uses it; save a snapshot before the member restarts");
  }
  return {};
}

}  // namespace hosting
