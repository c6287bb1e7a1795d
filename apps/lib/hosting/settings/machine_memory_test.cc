#include "apps/lib/hosting/settings/machine_memory.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

namespace hosting {
namespace {

using Files = std::vector<std::pair<std::string, std::string>>;

// Returns the memory that is detected with these files on a machine with 8 GB.
std::uint64_t memory_with(const Files& files) {
  std::string directory = std::filesystem::temp_directory_path() / "lockstep-memory-XXXXXX";
  REQUIRE(::mkdtemp(directory.data()) != nullptr);
  const std::filesystem::path root = directory;
  Files all = files;
  all.emplace_back("proc/meminfo", "MemTotal:        8000000 kB\nMemFree:         100 kB\n");
  for (const auto& [name, text] : all) {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream(root / name) << text;
  }
  const std::uint64_t bytes = machine_memory_bytes(directory + "/");
  std::filesystem::remove_all(root);
  return bytes;
}

}  // namespace

TEST_CASE("the available memory is the machine's, or the container's limit if that is lower") {
  constexpr std::uint64_t kMachine = 8'192'000'000;
  const std::pair<std::string, std::string> in_v2 = {"proc/self/cgroup", "0::/a/b\n"};
  const std::pair<std::string, std::string> in_v1 = {"proc/self/cgroup", "9:cpu,memory:/a\n2:name=systemd:/a\n0::/a\n"};
  CHECK_EQ(memory_with({}), kMachine);
  CHECK_EQ(memory_with({in_v2}), kMachine);
  CHECK_EQ(memory_with({in_v2, {"sys/fs/cgroup/a/b/memory.max", "max\n"}}), kMachine);
  CHECK_EQ(memory_with({in_v2, {"sys/fs/cgroup/a/b/memory.max", "2000000000\n"}}), 2'000'000'000);
  CHECK_EQ(memory_with({in_v2, {"sys/fs/cgroup/a/b/memory.max", "2000\n"}, {"sys/fs/cgroup/a/memory.max", "1000\n"}}), 1000);
  CHECK_EQ(memory_with({in_v2, {"sys/fs/cgroup/memory.max", "3000\n"}}), 3000);  // the path is that of the host
  CHECK_EQ(memory_with({{"proc/self/cgroup", "0::/\n"}, {"sys/fs/cgroup/memory.max", "3000\n"}}), 3000);
  CHECK_EQ(memory_with({in_v1, {"sys/fs/cgroup/memory/a/memory.limit_in_bytes", "4000\n"}}), 4000);
  CHECK_EQ(memory_with({in_v1, {"sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n"}}), 5000);
  CHECK_EQ(memory_with({in_v1, {"sys/fs/cgroup/memory/a/memory.limit_in_bytes", "9223372036854771712\n"}}), kMachine);
}

TEST_CASE("this machine has memory") { CHECK_GT(machine_memory_bytes(), 1'000'000); }

}  // namespace hosting
