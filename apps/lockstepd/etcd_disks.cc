#include "apps/lockstepd/etcd_disks.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cstdint>
#include <filesystem>
#include <system_error>

#include "apps/lib/hosting/directory/paths.h"
#include "apps/lockstepd/program.h"

namespace lockstepd {
namespace {

namespace fs = std::filesystem;

bool is_mount_point(const fs::path& path) {
  constexpr std::uint64_t kMountRoot = 0x2000;  // STATX_ATTR_MOUNT_ROOT, which older headers lack
  struct statx own{};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &own) != 0 || S_ISLNK(own.stx_mode)) return false;
  if ((own.stx_attributes_mask & kMountRoot) != 0) return (own.stx_attributes & kMountRoot) != 0;
  // Before Linux 5.8 only the device shows a mount, and not a bind mount within one file system.
  struct statx parent{};
  if (!S_ISDIR(own.stx_mode) || ::statx(AT_FDCWD, path.parent_path().c_str(), 0, 0, &parent) != 0) return false;
  return own.stx_dev_major != parent.stx_dev_major || own.stx_dev_minor != parent.stx_dev_minor;
}

}  // namespace

base::Result<std::vector<std::string>> check_etcd_disks(const std::string& data_directory, const std::string& wal_directory) {
  const fs::path member = normal_path(data_directory) / "member";
  const fs::path wal = wal_directory.empty() ? member / "wal" : normal_path(wal_directory);
  std::vector<std::string> warnings;
  for (const fs::path& path : {member, member / "snap", member / "snap/db", wal}) {
    const bool is_wal = path == wal;
    if (!is_within(path, member)) continue;  // the import keeps a separate --wal-dir
    const std::string database_advice = "put `member` with its files into a directory on that disk, and make that the --data-dir";
    if (is_mount_point(path)) {
      const std::string advice = is_wal ? "mount it outside the data directory, and pass its new path as --wal-dir" : database_advice;
      return base::fail(base::Code::invalid, path.string() + " is a mount point, but the import must move it; " + advice);
    }
    std::error_code error;
    const fs::path target = resolved_path(path);
    if (!fs::is_symlink(path, error) || is_within(target, resolved_path(data_directory))) continue;
    const std::string advice = is_wal ? "pass --wal-dir " + target.string() : database_advice;
    warnings.push_back(path.string() + " is a link to " + target.string() + ", but lockstepd will write its " + (is_wal ? "WAL" : "store") +
                       " into the data directory; to stay on that disk, " + advice + " before the import");
  }
  return warnings;
}

}  // namespace lockstepd
