#include "apps/lockstepd/etcd_files.h"

#include <algorithm>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "core/etcd/import/import_record.h"
#include "storage/bbolt/page.h"

namespace lockstepd {
namespace {

namespace fs = std::filesystem;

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

base::Status check_no_etcd_data(const fs::path& path) {
  if (path.filename() == etcd::kBeforeImport) return {};
  const std::optional<fs::path> found = find_etcd_file(path, kSearchDepth);
  if (!found) return {};
  return base::fail(base::Code::invalid, found->string() +
                                             " looks like etcd's own data, which lockstepd imports only from \"member\" directly in "
                                             "--data-dir; correct that flag, restore a backup with `lockstep snapshot restore`, or move " +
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
