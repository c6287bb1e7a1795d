// apps/lib/hosting/daemon/process/process_files.h: reads process statistics from /proc, and the free space of the member's disks.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "core/node/metrics/process_stats.h"

namespace hosting::inline lockstep_internal {

class ProcessFiles final : public node::ProcessMonitor {
 public:
  // Reads the files below `root`, which tests replace. Without a data directory, it reports no disk statistics.
  explicit ProcessFiles(std::string root = "/proc/", std::string data_directory = {})
      : root_(std::move(root)), data_directory_(std::move(data_directory)) {}
  // A value that cannot be read is 0.
  node::ProcessStats read_stats() override;
  node::Release release() const override;

 private:
  const std::string root_;
  const std::string data_directory_;
  std::optional<double> boot_time_;  // the time at which the machine booted; cached
};

}  // namespace hosting
