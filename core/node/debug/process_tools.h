// core/node/debug/process_tools.h: what the debug endpoints need from the process: its log level, its statistics and its profiler.
//
// Only the real world implements this.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/observer.h"

namespace node::inline lockstep_internal {

class ProcessTools {
 public:
  virtual ~ProcessTools() = default;

  virtual io::Level log_level() const = 0;
  virtual void set_log_level(io::Level level) = 0;

  virtual std::vector<std::string> command_line() const = 0;
  virtual std::uint64_t heap_bytes() const = 0;  // in memory, and of no file
  virtual std::string turn_lengths() const = 0;  // describes the lengths of the loop's turns (io/real/turn_lengths.h)

  // From here on it is noted what each thread does, in steps of its CPU time. An error: it cannot be now.
  virtual base::Status begin_profile() = 0;
  enum class ProfileForm : std::uint8_t { pprof, folded };
  // What was noted, which ends it. Off the loop: it takes long. Requires: begin_profile() has succeeded.
  virtual std::string end_profile(ProfileForm form) = 0;
};

}  // namespace node
