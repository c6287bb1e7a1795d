// core/node/metrics/process_stats.h: statistics that the operating system reports about the process, for /metrics.
#pragma once

#include <cstdint>
#include <string>

namespace node::inline lockstep_internal {

struct ProcessStats {
  double cpu_seconds = 0;  // the CPU time of all threads, in user mode and in the kernel
  std::uint64_t descriptors = 0;
  std::uint64_t descriptors_max = 0;
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t virtual_bytes_max = 0;
  std::uint64_t received_bytes = 0;  // over IP, by the whole network namespace since its creation
  std::uint64_t sent_bytes = 0;
  std::uint64_t threads = 0;
  std::uint64_t processors = 0;  // that the process may run on
  double began = 0;              // seconds since 1970
  std::uint64_t disk_bytes = 0;  // the size of the data or WAL disk, whichever has less free space; 0: unknown
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t tape_bytes_max = 0;    // the flight recording's size limit; 0: the recorder is off
  std::uint64_t tape_free_bytes = 0;   // 0: it has stopped
  std::uint64_t recordings_bytes = 0;  // the disk space that all flight recordings use
  std::uint64_t renewals = 0;          // how often the flight recording was renewed under this process ID
};

// The release of Lockstep that the process runs.
struct Release {
  std::string version;
  std::string commit;
};

class ProcessMonitor {
 public:
  virtual ~ProcessMonitor() = default;
  // Called on a worker thread, one call at a time, because it takes longer than a turn if many descriptors are open.
  virtual ProcessStats read_stats() = 0;
  // Called on the event loop.
  virtual Release release() const = 0;
};

}  // namespace node
