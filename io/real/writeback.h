// io/real/writeback.h: sends a file's writes to the device in small steps.
//
// A sync of the WAL waits for whatever else the device is writing, so other files must not leave megabytes for one sync of their own.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <optional>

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
    if (!ends_step(bytes) || !is_supported(descriptor)) return 0;
    return ::sync_file_range(descriptor, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0 ? 0 : errno;
  }
  void on_sync() { cached_bytes_ = 0; }

 private:
  // A device can fail with the same error numbers as a sandbox that lacks the call. A call that waits consumes the device's error, so
  // the probe waits only for a file in memory.
  bool is_supported(int descriptor) {
    if (!is_supported_) {
      const int memory = ::memfd_create("probe", MFD_CLOEXEC);
      const bool can_wait = memory >= 0 && ::sync_file_range(memory, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0;
      if (memory >= 0) ::close(memory);
      is_supported_ = can_wait && ::sync_file_range(descriptor, 0, 0, 0) == 0;
    }
    return *is_supported_;
  }

  bool ends_step(std::size_t bytes) {
    constexpr std::size_t kStepBytes = 256U << 10U;
    cached_bytes_ += bytes;
    if (cached_bytes_ < kStepBytes) return false;
    cached_bytes_ = 0;
    return true;
  }

  std::size_t cached_bytes_ = 0;
  std::optional<bool> is_supported_;
};

}  // namespace io::real
