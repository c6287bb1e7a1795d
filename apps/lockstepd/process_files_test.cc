#include "apps/lockstepd/process_files.h"

#include <doctest/doctest.h>

#include <chrono>

namespace lockstepd {

TEST_CASE("a process knows of itself what the kernel knows") {
  const etcd::ProcessStats figures = ProcessFiles().look();
  CHECK_GE(figures.descriptors, 3);
  CHECK_GE(figures.descriptors_max, figures.descriptors);
  CHECK_GT(figures.resident_bytes, 1U << 20U);
  CHECK_GE(figures.virtual_bytes, figures.resident_bytes);
  const double now = std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
  CHECK_LE(figures.began, now + 2);
  CHECK_GT(figures.began, now - 86400);
  CHECK_GE(figures.threads, 1);
  CHECK_GE(figures.processors, 1);
}

TEST_CASE("the room on the disk of the data directory is known") {
  const etcd::ProcessStats figures = ProcessFiles("/proc/", "/").look();
  CHECK_GT(figures.disk_bytes, 0);
  CHECK_LE(figures.disk_free_bytes, figures.disk_bytes);
  CHECK_EQ(ProcessFiles("/proc/", "/no/such/folder").look().disk_bytes, 0);
}

TEST_CASE("without these files there are no figures, and no harm") {
  const etcd::ProcessStats figures = ProcessFiles("no/such/folder/").look();
  CHECK_EQ(figures.resident_bytes, 0);
  CHECK_EQ(figures.descriptors, 0);
}

}  // namespace lockstepd
