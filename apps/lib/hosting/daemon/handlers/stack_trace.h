// apps/lib/hosting/daemon/handlers/stack_trace.h: the call stack of a thread that a signal has interrupted.
#pragma once

#include <array>
#include <string>
#include <vector>

namespace hosting::inline lockstep_internal {

class StackTrace {
 public:
  // Call it once before any capture(), which must not be the first to load the unwinder.
  static void prepare();

  // Captures the stack in a signal handler whose return address is `signal_frame`. It allocates nothing, and keeps what it has if the stack
  // is corrupt.
  void capture(const void* signal_frame);

  struct Frame {
    std::string function;  // `?` if the file has no symbols
    std::string place;     // `ordersd+0x1a2b3`, for addr2line
  };
  // Returns the frames, the innermost first.
  std::vector<Frame> frames() const;

 private:
  std::array<void*, 40> addresses_{};  // ended by null unless it is full
  const void* signal_frame_ = nullptr;
};

}  // namespace hosting
