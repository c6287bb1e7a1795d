// io/real/log_target.h: a destination for log lines. Only the log writer's thread uses it (log_writer.h).
#pragma once

#include <string_view>

#include "io/observer.h"

namespace io::real::inline lockstep_internal {

class LogTarget {
 public:
  virtual ~LogTarget() = default;
  // `line` includes its newline. Returns false if any part of it was lost.
  virtual bool write(Level level, std::string_view line) = 0;
  // Reopens the file, after another program has rotated it.
  virtual void reopen() {}
};

// Writes all of `text`. Returns false with errno set if that fails, for example on a closed pipe or a full disk.
bool write_whole(int descriptor, std::string_view text);

// Writes a message that bypasses the log. Any thread may call it. Gives up if stderr accepts nothing for a second.
void write_to_stderr(std::string_view text);

// Writes to stderr or stdout.
class LogDescriptor final : public LogTarget {
 public:
  explicit LogDescriptor(int descriptor) : descriptor_(descriptor) {}
  bool write(Level /*level*/, std::string_view line) override { return write_whole(descriptor_, line); }

 private:
  const int descriptor_;
};

}  // namespace io::real
