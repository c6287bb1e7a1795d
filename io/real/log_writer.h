// io/real/log_writer.h: writes log lines on a separate thread, so that a slow disk or reader cannot block the loop.
//
// Lines are buffered in memory up to a limit. Lines beyond the limit, and lines that a full disk rejects, are dropped. take_lost() returns
// their number once writing works again.
//
// At exit the process waits briefly for buffered lines, even when it aborts (flush_at_abort()).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/observer.h"
#include "io/real/log_target.h"
#include "io/real/thread.h"

namespace io::real::inline lockstep_internal {

struct LogWriterOptions {
  std::size_t waiting_bytes_max = 4U << 20U;
  base::Duration shutdown_timeout = std::chrono::seconds(2);  // how long shutdown waits for a stalled target
};

class LogWriter {
 public:
  explicit LogWriter(std::vector<std::unique_ptr<LogTarget>> targets, LogWriterOptions options = {});
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // Never waits for a target. A fatal line may exceed the limit.
  void write(Level level, std::string_view line);
  // Makes each target reopen its file before the next line.
  void reopen();
  // Returns false if lines are still buffered after `timeout`.
  bool flush(base::Duration timeout);
  // If writing works again, returns the number of dropped lines and resets it. Otherwise returns 0.
  std::uint64_t take_lost();

  // Makes SIGABRT wait briefly for buffered lines. It applies to one writer per process, until that writer is destroyed.
  void flush_at_abort();

 private:
  struct Shared;
  static void run(Shared& shared);

  const LogWriterOptions options_;
  // Shared with the thread, which is detached at shutdown if it is stuck in a target.
  std::shared_ptr<Shared> shared_;
  Thread thread_;
};

std::shared_ptr<LogWriter> descriptor_writer(int descriptor);

}  // namespace io::real
