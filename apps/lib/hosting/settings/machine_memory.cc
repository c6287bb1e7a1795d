#include "apps/lib/hosting/settings/machine_memory.h"

#include <algorithm>
#include <fstream>
#include <string_view>

#include "apps/lib/hosting/settings/values.h"

namespace hosting::inline lockstep_internal {
namespace {

// `MemTotal:  16384 kB`, in bytes; UINT64_MAX without it.
std::uint64_t physical_bytes(const std::string& root) {
  std::ifstream file(root + "proc/meminfo");
  std::string name;
  std::uint64_t kilobytes = 0;
  while (file >> name) {
    if (name == "MemTotal:" && file >> kilobytes && kilobytes <= UINT64_MAX / 1024) return kilobytes * 1024;
    std::getline(file, name);
  }
  return UINT64_MAX;
}

// Returns the lowest limit of a cgroup and its ancestors. `max` or a missing file means no limit.
std::uint64_t limit_of_group(const std::string& mount, std::string path, const std::string& name) {
  std::uint64_t least = UINT64_MAX;
  for (;;) {
    std::ifstream file(std::string(mount).append(path).append("/").append(name));
    std::string text;
    if (file >> text) least = std::min(least, parse_count(text).value_or(UINT64_MAX));
    if (path.empty()) return least;
    const std::size_t parent = path.rfind('/');
    path.resize(parent == std::string::npos ? 0 : parent);
  }
}

// In a container, the path may be the host's. The root of the mount is then the container's cgroup.
std::uint64_t container_bytes(const std::string& root) {
  std::uint64_t least = UINT64_MAX;
  std::ifstream file(root + "proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {  // `0::/path`, or `9:memory:/path`
    const std::size_t first = line.find(':');
    const std::size_t second = first == std::string::npos ? first : line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    const std::string path = line.substr(second + 1);
    if (controllers == ",,") {
      least = std::min(least, limit_of_group(root + "sys/fs/cgroup", path, "memory.max"));
    } else if (controllers.find(",memory,") != std::string::npos) {
      least = std::min(least, limit_of_group(root + "sys/fs/cgroup/memory", path, "memory.limit_in_bytes"));
    }
  }
  return least;
}

}  // namespace

std::uint64_t machine_memory_bytes(const std::string& root) {
  const std::uint64_t bytes = std::min(physical_bytes(root), container_bytes(root));
  return bytes == UINT64_MAX ? 0 : bytes;
}

}  // namespace hosting
