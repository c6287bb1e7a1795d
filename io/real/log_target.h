// io/real/log_target.h: where the lines of a log go. On the log writer's thread alone (log_writer.h).
#pragma once

#include <string_view>

#include "io/observer.h"

namespace io::real {

class LogTarget {
 public:
  virtual ~LogTarget() = default;
  // `line` has its end. False: it is lost, or a part of it.
  virtual bool write(Level level, std::string_view line) = 0;
  // Somebody has moved the files away.
  virtual void reopen() {}
};

// All of it. False: nobody is left to be told, or nothing more fits; errno says so.
bool write_whole(int descriptor, std::string_view text);

// For messages beside the log, on any thread. Gives up if stderr accepts nothing for a second.
void write_to_stderr(std::string_view text);

// A descriptor of the process: stderr, or stdout.
class LogDescriptor final : public LogTarget {
 public:
  explicit LogDescriptor(int descriptor) : descriptor_(descriptor) {}
  bool write(Level /*level*/, std::string_view line) override { return write_whole(descriptor_, line); }

 private:
  const int descriptor_;
};

}  // namespace io::real
