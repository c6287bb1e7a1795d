// io/real/writeback.h: sends a file's writes to the device in small steps.
//
// A sync of the WAL waits for whatever else the device is writing, so other files must not leave megabytes for one sync of their own.
#pragma once

#include <fcntl.h>

#include <cstddef>

namespace io::real {

// It makes nothing durable, and the file's next sync reports any error. Async-signal-safe.
class Writeback {
 public:
  void on_write(int descriptor, std::size_t bytes) {
    constexpr std::size_t kStepBytes = 256U << 10U;
    cached_bytes_ += bytes;
    if (cached_bytes_ < kStepBytes) return;
    cached_bytes_ = 0;
    // This must not wait for the writes: the kernel would then report their errors here, and no longer to the sync.
    static_cast<void>(::sync_file_range(descriptor, 0, 0, SYNC_FILE_RANGE_WRITE));
  }
  void on_sync() { cached_bytes_ = 0; }

 private:
  std::size_t cached_bytes_ = 0;
};

}  // namespace io::real
