#include "apps/lib/hosting/daemon/process/process_files.h"

#include <doctest/doctest.h>

#include <chrono>

namespace hosting {

TEST_CASE("a process reads its own statistics from /proc") {
  const node::ProcessStats stats = ProcessFiles().read_stats();
  CHECK_GE(stats.descriptors, 3);
  CHECK_GE(stats.descriptors_max, stats.descriptors);
  CHECK_GT(stats.resident_bytes, 1U << 20U);
  CHECK_GE(stats.virtual_bytes, stats.resident_bytes);
  const double now = std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
  CHECK_LE(stats.began, now + 2);
  CHECK_GT(stats.began, now - 86400);
  CHECK_GE(stats.threads, 1);
  CHECK_GE(stats.processors, 1);
}

TEST_CASE("the size and free space of the data directory's disk are reported") {
  const node::ProcessStats stats = ProcessFiles("/proc/", "/").read_stats();
  CHECK_GT(stats.disk_bytes, 0);
  CHECK_LE(stats.disk_free_bytes, stats.disk_bytes);
  CHECK_EQ(ProcessFiles("/proc/", "/no/such/folder").read_stats().disk_bytes, 0);
}

TEST_CASE("missing /proc files yield zeros") {
  const node::ProcessStats stats = ProcessFiles("no/such/folder/").read_stats();
  CHECK_EQ(stats.resident_bytes, 0);
  CHECK_EQ(stats.descriptors, 0);
}

}  // namespace hosting
