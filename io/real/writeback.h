// io/real/writeback.h: sends a file's writes to the device in small steps.
//
// A sync of the WAL waits for whatever else the device is writing, so other files must not leave megabytes for one sync of their own.
#pragma once

#include <fcntl.h>

#include <cerrno>
#include <cstddef>

namespace io::real::inline lockstep_internal {

// It makes nothing durable. Async-signal-safe.
class Writeback {
 public:
  // Never waits, so the file's next sync reports any error. It suits a writer that is slower than the device.
  void on_write(int descriptor, std::size_t bytes) {
    if (ends_step(bytes)) static_cast<void>(::sync_file_range(descriptor, 0, 0, SYNC_FILE_RANGE_WRITE));
  }
  // Begins a step only when the device has finished the previous one. A checkpoint would otherwise fill the device's queue.
  // Returns 0 or an error number. The kernel reports an error only once, so the caller must treat it as a failed sync.
  [[nodiscard]] int on_write_paced(int descriptor, std::size_t bytes) {
    if (!ends_step(bytes) || ::sync_file_range(descriptor, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0) return 0;
    const bool is_unsupported = errno == ENOSYS || errno == EOPNOTSUPP || errno == EPERM || errno == ESPIPE || errno == EINVAL;
    return is_unsupported ? 0 : errno;
  }
  void on_sync() { cached_bytes_ = 0; }

 private:
  bool ends_step(std::size_t bytes) {
    constexpr std::size_t kStepBytes = 256U << 10U;
    cached_bytes_ += bytes;
    if (cached_bytes_ < kStepBytes) return false;
    cached_bytes_ = 0;
    return true;
  }

  std::size_t cached_bytes_ = 0;
};

}  // namespace io::real
