// io/real/cpu_profiler.h: a sampling CPU profiler that records each thread's stack 100 times per second of CPU time.
//
// A kernel timer for each thread sends it SIGPROF. The handler stores the stack in preallocated memory, which takes about ten microseconds
// and no lock. Threads that start after the profile began are not sampled.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"

namespace io::real::inline lockstep_internal {

struct StackSample {
  static constexpr std::size_t kDepthMax = 61;
  std::atomic<std::uint32_t> depth;  // 0: the sample is incomplete
  pid_t thread;
  void* frames[kDepthMax];  // the innermost frame, then return addresses
};

struct CpuProfile {
  static constexpr base::Duration kPeriod = std::chrono::milliseconds(10);
  struct ThreadName {
    pid_t thread;
    std::string name;
  };
  std::vector<const StackSample*> samples;
  std::vector<ThreadName> threads;
  base::WallTime began;
  base::Duration length{};
  std::shared_ptr<StackSample> memory;
};

// Only one profile can run in a process at a time.
class CpuProfiler {
 public:
  CpuProfiler() = default;
  ~CpuProfiler();
  CpuProfiler(const CpuProfiler&) = delete;
  CpuProfiler& operator=(const CpuProfiler&) = delete;

  base::Status begin();
  // Requires: begin() has succeeded. From any thread.
  CpuProfile end();

 private:
  std::atomic<bool> is_running_ = false;
  std::vector<void*> timers_;
  CpuProfile profile_;
};

}  // namespace io::real
