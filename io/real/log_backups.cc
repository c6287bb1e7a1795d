#include "io/real/log_backups.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <memory>
#include <string_view>
#include <system_error>
#include <vector>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "io/real/descriptor.h"

namespace io::real::inline lockstep_internal {

namespace {

constexpr std::string_view kPacked = ".gz";
constexpr std::string_view kPattern = "0000-00-00T00-00-00.000";

// `etcd-` and `.log`, of `/var/log/etcd.log`.
struct Parts {
  std::string prefix;
  std::string extension;
};

Parts parts_of(const std::string& path) {
  const std::string name = std::filesystem::path(path).filename().string();
  const std::size_t point = std::min(name.rfind('.'), name.size());
  return {name.substr(0, point) + "-", name.substr(point)};
}

bool is_time(std::string_view text) {
  return std::equal(text.begin(), text.end(), kPattern.begin(), kPattern.end(),
                    [](char have, char want) { return want == '0' ? have >= '0' && have <= '9' : have == want; });
}

std::string time_text(base::WallTime time, bool uses_local_time) {
  constexpr std::int64_t kMillisecond = 1'000'000;
  const std::time_t seconds = time.nanoseconds / (1000 * kMillisecond);
  std::tm parts{};  // std::chrono's time zones need a database that a minimal image lacks
  ASSERT((uses_local_time ? ::localtime_r(&seconds, &parts) : ::gmtime_r(&seconds, &parts)) != nullptr);
  return base::format("{:04}-{:02}-{:02}T{:02}-{:02}-{:02}.{:03}", 1900 + parts.tm_year, 1 + parts.tm_mon, parts.tm_mday, parts.tm_hour,
                      parts.tm_min, parts.tm_sec, time.nanoseconds / kMillisecond % 1000);
}

struct Backup {
  std::string time;  // as in the file name
  std::string path;
  bool is_packed = false;
};

// Lists the log file's backups, the newest first.
std::vector<Backup> backups_of(const std::string& path) {
  const Parts parts = parts_of(path);
  std::filesystem::path folder = std::filesystem::path(path).parent_path();
  if (folder.empty()) folder = ".";
  std::vector<Backup> backups;
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    std::string_view rest = name;
    const bool is_packed = rest.ends_with(parts.extension + std::string(kPacked));
    if (is_packed) rest.remove_suffix(kPacked.size());
    if (rest.size() != parts.prefix.size() + kPattern.size() + parts.extension.size()) continue;
    if (!rest.starts_with(parts.prefix) || !rest.ends_with(parts.extension)) continue;
    rest = rest.substr(parts.prefix.size(), kPattern.size());
    if (is_time(rest)) backups.push_back({std::string(rest), it->path().string(), is_packed});
  }
  std::sort(backups.begin(), backups.end(), [](const Backup& left, const Backup& right) { return left.time > right.time; });
  return backups;
}

// Compresses into a separate file, which is rewritten if a crash left it incomplete.
void pack(const std::string& path) {
  const std::string packed_path = path + std::string(kPacked);
  const Descriptor in(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat about{};
  if (!in.is_open() || ::fstat(in.get(), &about) != 0) return;
  const int out = ::open(packed_path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, about.st_mode & 0777U);
  if (out < 0) return;
  gzFile const packed = ::gzdopen(out, "wb");
  if (packed == nullptr) {
    ::close(out);
    return;
  }
  std::vector<char> piece(64U << 10U);
  ssize_t count = 0;
  bool is_whole = true;
  while (is_whole && (count = ::read(in.get(), piece.data(), piece.size())) > 0) {
    is_whole = ::gzwrite(packed, piece.data(), static_cast<unsigned>(count)) == count;
  }
  is_whole = ::gzclose(packed) == Z_OK && is_whole && count == 0;
  ::unlink(is_whole ? path.c_str() : packed_path.c_str());
}

}  // namespace

std::string backup_name(const std::string& path, base::WallTime time, bool uses_local_time) {
  const Parts parts = parts_of(path);
  return (std::filesystem::path(path).parent_path() / (parts.prefix + time_text(time, uses_local_time) + parts.extension)).string();
}

void tidy_backups(const std::string& path, const LogRotation& rotation, base::WallTime now) {
  if (rotation.backups_max == 0 && rotation.days_max == 0 && !rotation.compresses) return;
  constexpr std::int64_t kDay = std::int64_t{24} * 3600 * 1'000'000'000;
  constexpr std::uint64_t kDaysMax = 36500;
  const base::WallTime oldest{now.nanoseconds - static_cast<std::int64_t>(std::min(rotation.days_max, kDaysMax)) * kDay};
  const std::string oldest_time = time_text(oldest, rotation.uses_local_time);
  std::uint64_t kept = 0;
  std::string last;  // a backup and its compressed form count once
  for (const Backup& backup : backups_of(path)) {
    if (backup.time != last) ++kept;
    last = backup.time;
    const bool is_too_many = rotation.backups_max > 0 && kept > rotation.backups_max;
    const bool is_too_old = rotation.days_max > 0 && backup.time < oldest_time;
    if (is_too_many || is_too_old) ::unlink(backup.path.c_str());
    else if (rotation.compresses && !backup.is_packed) pack(backup.path);
  }
}

}  // namespace io::real
