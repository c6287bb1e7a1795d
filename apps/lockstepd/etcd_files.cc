#include "apps/lockstepd/etcd_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "apps/lockstepd/paths.h"
#include "apps/lockstepd/volume_names.h"
#include "io/real/errors.h"
#include "storage/bbolt/page.h"

namespace lockstepd {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kMarkerText =
    "This is a data directory of lockstepd. This file keeps etcd from starting an empty cluster here.\n"
    "To move the data to etcd, save a backup from lockstepd and restore it into a new directory with etcdutl.\n";
constexpr std::uintmax_t kMarkerBytesMax = 1024;  // less than any database of etcd

constexpr int kSearchDepth = 6;      // var/lib/etcd/member/snap/db, as an archive unpacks
constexpr int kLinkSearchDepth = 3;  // member/snap/db; a link may lead to a large tree that is not the member's

bool is_etcd_file(const fs::path& path) {
  const std::string name = path.filename();
  if (name == "db") return path.parent_path().filename() == "snap" || is_etcd_database(path);
  constexpr std::size_t kNumbersSize = 33;  // two numbers of 16 digits, and a dash
  const bool is_numbered = name.find_first_not_of("0123456789abcdef-") == kNumbersSize;
  return (is_numbered && (name.ends_with(".wal") || name.ends_with(".snap"))) || name.ends_with(".snap.db");
}

std::optional<fs::path> find_etcd_file(const fs::path& path, int depth) {
  std::error_code error;
  if (is_of_volume(path.filename().string())) return std::nullopt;
  if (!fs::is_directory(path, error)) return is_etcd_file(path) ? std::optional(path) : std::nullopt;
  if (depth == 0) return std::nullopt;
  if (fs::is_symlink(path, error)) depth = std::min(depth, kLinkSearchDepth);
  for (const std::string& name : list_directory(path).value_or(std::vector<std::string>())) {
    if (std::optional<fs::path> found = find_etcd_file(path / name, depth - 1)) return found;
  }
  return std::nullopt;
}

}  // namespace

bool is_marker(const fs::path& path) {
  std::error_code error;
  return (path.filename() == kEtcdDirectory || path.filename() == kSecondMarker) && fs::is_regular_file(fs::symlink_status(path, error)) &&
         fs::file_size(path, error) <= kMarkerBytesMax;
}

base::Status write_marker(const io::real::DataDirectory& directory) {
  std::error_code error;
  fs::path path = fs::path(directory.path()) / kEtcdDirectory;
  if (fs::exists(fs::symlink_status(path, error)) && !is_marker(path)) path.replace_filename(kSecondMarker);
  const auto failed = [&](int error_number) { return base::fail(io::real::error_of(error_number, path.string() + " cannot be created")); };
  const io::real::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, io::real::kFileMode));
  // A member must start on a full disk, since only a running one can free space. The next start tries again.
  if (!file.is_open() && (errno == ENOSPC || errno == EDQUOT)) return {};
  if (!file.is_open() && errno != EEXIST) return failed(errno);
  if (file.is_open()) {
    // The name alone stops etcd, so a full disk may leave the file empty.
    const bool has_text = ::write(file.get(), kMarkerText.data(), kMarkerText.size()) > 0;
    if (::fsync(file.get()) != 0 && has_text && errno != ENOSPC) return failed(errno);
  }
  // Also if the file was there: the process that created it may have ended before this point.
  if (::fsync(directory.descriptor()) != 0 && errno != EINVAL) return failed(errno);
  return {};
}

base::Status check_no_etcd_data(const fs::path& path) {
  const std::optional<fs::path> found = find_etcd_file(path, kSearchDepth);
  if (!found) return {};
  return base::fail(base::Code::invalid, found->string() +
                                             " looks like etcd's own data, which lockstepd cannot serve; restore the backup (or "
                                             "member/snap/db) into a new directory with `lockstep snapshot restore`, or move " +
                                             path.string() + " elsewhere if you do not need it");
}

bool is_etcd_database(const fs::path& path) {
  std::error_code error;
  if (!fs::is_regular_file(path, error)) return false;  // opening a pipe would block
  std::string head(bbolt::kHeaderBytes + bbolt::kMetaBytes, '\0');
  std::ifstream(path, std::ios::binary).read(head.data(), static_cast<std::streamsize>(head.size()));
  return bbolt::parse_meta(std::string_view(head).substr(bbolt::kHeaderBytes)).has_value();
}

}  // namespace lockstepd
