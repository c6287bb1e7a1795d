// io/real/log_fatal.h: writes the last log lines of a failing process.
//
// Any thread may write them, and a stalled reader delays the exit only briefly.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "io/real/log_line.h"
#include "io/real/log_writer.h"

namespace io::real::inline lockstep_internal {

// While it exists, log_fatal() writes to this log, and so do failed assertions and uncaught exceptions.
// A second one in the same scope has no effect.
class FatalLog {
 public:
  // With the scope `thread` it only gets the lines of the constructing thread, and changes nothing of the process.
  enum class Scope : bool { process, thread };

  FatalLog(std::shared_ptr<LogWriter> writer, LogFormat format, std::string caller, Scope scope = Scope::process);
  ~FatalLog();
  FatalLog(const FatalLog&) = delete;
  FatalLog& operator=(const FatalLog&) = delete;

  // Waits up to a second until the line is written.
  void write(Level level, std::string_view message, std::span<const LogField> fields) const;
  // A line of level fatal.
  void write(std::string_view message, std::string_view error) const;

 private:
  const std::shared_ptr<LogWriter> writer_;
  const LogFormat format_;
  const std::string caller_;
};

// Both have no effect without a FatalLog.
void log_fatal(std::string_view message, std::string_view error);
void log_from_any_thread(Level level, std::string_view message, std::span<const LogField> fields);

}  // namespace io::real
