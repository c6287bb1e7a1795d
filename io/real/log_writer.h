// io/real/log_writer.h: a thread that writes the log, so that no disk and no reader of it can hold the loop up.
//
// Lines wait in memory, up to a limit. What comes beyond it is lost, and so is what a full disk does not take. They are counted, and take_lost()
// tells how many once lines are written again.
//
// A process that ends takes a moment for what still waits, also one that aborts (flush_at_abort()).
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

namespace io::real {

struct LogWriterOptions {
  std::size_t waiting_bytes_max = 4U << 20U;
  base::Duration patience = std::chrono::seconds(2);  // at the end, with a target that takes nothing
};

class LogWriter {
 public:
  explicit LogWriter(std::vector<std::unique_ptr<LogTarget>> targets, LogWriterOptions options = {});
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // Never waits for a target. A fatal line may exceed the limit.
  void write(Level level, std::string_view line);
  // Each target opens its file anew before the next line.
  void reopen();
  // False: something still waits after that time.
  bool flush(base::Duration patience);
  // How many lines were lost, if anybody can be told by now: then it counts from 0 again.
  std::uint64_t take_lost();

  // From here on SIGABRT waits a moment for the log before it ends the process. For one writer of the process, until that is destroyed.
  void flush_at_abort();

 private:
  struct Shared;
  static void run(Shared& shared);

  const LogWriterOptions options_;
  // Also the thread's: one that hangs in a target at the end is left behind with it.
  std::shared_ptr<Shared> shared_;
  Thread thread_;
};

std::shared_ptr<LogWriter> descriptor_writer(int descriptor);

}  // namespace io::real
