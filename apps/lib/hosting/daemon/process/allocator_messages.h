// apps/lib/hosting/daemon/process/allocator_messages.h: buffers jemalloc's messages for the log, because its own writes to stderr may block.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <string>

namespace hosting::inline lockstep_internal {

// Holds the first 4 KiB of the process lifetime and drops the rest.
class AllocatorMessages {
 public:
  // Called within the allocator, on any thread, even before main(): it neither allocates nor locks.
  void add(const char* text) {
    for (; *text != '\0'; ++text) {
      const std::size_t at = added_++;
      if (at >= bytes_.size()) return;
      bytes_[at] = *text;
    }
  }

  // What was added since the last call. One thread only.
  std::string take() {
    std::string text;
    for (; taken_ < bytes_.size() && bytes_[taken_] != '\0'; ++taken_) text += bytes_[taken_];
    return text;
  }

 private:
  std::array<std::atomic<char>, 4096> bytes_{};
  std::atomic<std::size_t> added_ = 0;
  std::size_t taken_ = 0;
};

}  // namespace hosting
