// apps/lockstepd/process_files.h: what the kernel tells of this process in /proc, and of the disk that it writes to.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "core/etcd/metrics/process_stats.h"

namespace lockstepd {

class ProcessFiles final : public etcd::ProcessMonitor {
 public:
  // Files below it are read; a test has its own. Without a data directory nothing is told of disks.
  explicit ProcessFiles(std::string root = "/proc/", std::string data_directory = {})
      : root_(std::move(root)), data_directory_(std::move(data_directory)) {}
  // What cannot be read is 0.
  etcd::ProcessStats look() override;

 private:
  const std::string root_;
  const std::string data_directory_;
  std::optional<double> boot_time_;  // of the machine, once it was read
};

}  // namespace lockstepd
