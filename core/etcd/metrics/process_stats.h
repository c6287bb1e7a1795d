// core/etcd/metrics/process_stats.h: what the machine knows of the process, for its metrics.
#pragma once

#include <cstdint>

namespace etcd {

struct ProcessStats {
  double cpu_seconds = 0;  // of all threads, in user mode and in the kernel
  std::uint64_t descriptors = 0;
  std::uint64_t descriptors_max = 0;
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t virtual_bytes_max = 0;
  std::uint64_t received_bytes = 0;  // by the network that the process is in, over IP, since that is there
  std::uint64_t sent_bytes = 0;
  std::uint64_t threads = 0;
  std::uint64_t processors = 0;  // that they may run on
  double began = 0;              // seconds since 1970
  std::uint64_t disk_bytes = 0;  // of the disk of its files, or of several the one with the least room; 0: nobody has looked
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t tape_bytes_max = 0;   // of the flight recorder; 0: it is off
  std::uint64_t tape_free_bytes = 0;  // 0: it has stopped
};

class ProcessMonitor {
 public:
  virtual ~ProcessMonitor() = default;
  // In a job, one call at a time: with many descriptors it takes longer than a turn has.
  virtual ProcessStats look() = 0;
};

}  // namespace etcd
