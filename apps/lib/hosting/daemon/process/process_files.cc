#include "apps/lib/hosting/daemon/process/process_files.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>
#include <system_error>
#include <thread>

#include "apps/lib/hosting/settings/release.h"
#include "core/base/number.h"

namespace hosting::inline lockstep_internal {
namespace {

// Linux 6.2 and later report the count as the size of the directory. Otherwise count the entries, at about a microsecond each.
std::uint64_t descriptors_in(const std::string& folder) {
  struct stat about{};
  if (stat(folder.c_str(), &about) == 0 && about.st_size > 0 && folder.starts_with("/proc/"))
    return static_cast<std::uint64_t>(about.st_size);
  std::error_code error;
  const std::filesystem::directory_iterator names(folder, error);
  return error ? 0 : static_cast<std::uint64_t>(std::distance(begin(names), end(names)));
}

std::uint64_t limit_of(int resource) {
  rlimit limit{};
  if (getrlimit(static_cast<__rlimit_resource>(resource), &limit) != 0) return 0;
  return limit.rlim_cur;
}

// Reads the boot time from a line such as `btime 1700000000`.
double boot_time(const std::string& path) {
  std::ifstream file(path);
  std::string name;
  double value = 0;
  while (file >> name) {
    if (name == "btime" && file >> value) return value;
    std::getline(file, name);
  }
  return 0;
}

// The IP statistics are on two lines: `IpExt: InNoRoutes … InOctets OutOctets …` and `IpExt: 0 … 123 456 …`.
void read_network(const std::string& path, node::ProcessStats& stats) {
  constexpr std::string_view kIp = "IpExt:";
  std::ifstream file(path);
  std::string names;
  std::string values;
  while (std::getline(file, names) && !names.starts_with(kIp)) {
  }
  std::getline(file, values);
  std::istringstream name_words(names);
  std::istringstream value_words(values);
  std::string name;
  std::string value;
  while (name_words >> name && value_words >> value) {
    if (name == "InOctets") stats.received_bytes = base::parse_number<std::uint64_t>(value).value_or(0);
    if (name == "OutOctets") stats.sent_bytes = base::parse_number<std::uint64_t>(value).value_or(0);
  }
}

// The WAL may be on a separate disk, behind the link `wal`. Reports the disk with less free space.
void read_disk_space(const std::string& data_directory, node::ProcessStats& stats) {
  if (data_directory.empty()) return;
  for (const std::string& folder : {data_directory, data_directory + "/wal"}) {
    struct statvfs about{};
    if (statvfs(folder.c_str(), &about) != 0) continue;
    const std::uint64_t free_bytes = std::uint64_t{about.f_bavail} * about.f_frsize;
    if (stats.disk_bytes != 0 && free_bytes >= stats.disk_free_bytes) continue;
    stats.disk_bytes = std::uint64_t{about.f_blocks} * about.f_frsize;
    stats.disk_free_bytes = free_bytes;
  }
}

}  // namespace

node::Release ProcessFiles::release() const { return {release_version(), release_commit()}; }

node::ProcessStats ProcessFiles::read_stats() {
  node::ProcessStats stats;
  if (!boot_time_) boot_time_ = boot_time(root_ + "stat");
  std::ifstream file(root_ + "self/stat");
  std::string line;
  std::getline(file, line);
  // The program name is in parentheses and may itself contain parentheses.
  std::istringstream fields(line.substr(line.rfind(')') == std::string::npos ? line.size() : line.rfind(')') + 1));
  const double ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
  const auto page_bytes = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  std::string field;
  for (int number = 3; fields >> field; ++number) {  // proc_pid_stat(5)
    const std::uint64_t value = base::parse_number<std::uint64_t>(field).value_or(0);
    if (number == 14 || number == 15) stats.cpu_seconds += static_cast<double>(value) / ticks;
    if (number == 20) stats.threads = value;
    if (number == 22) stats.began = *boot_time_ + static_cast<double>(value) / ticks;
    if (number == 23) stats.virtual_bytes = value;
    if (number == 24) stats.resident_bytes = value * page_bytes;
    if (number == 24) break;
  }
  stats.descriptors = descriptors_in(root_ + "self/fd");
  read_network(root_ + "self/net/netstat", stats);
  stats.descriptors_max = limit_of(RLIMIT_NOFILE);
  stats.processors = std::thread::hardware_concurrency();
  stats.virtual_bytes_max = limit_of(RLIMIT_AS);
  read_disk_space(data_directory_, stats);
  return stats;
}

}  // namespace hosting
