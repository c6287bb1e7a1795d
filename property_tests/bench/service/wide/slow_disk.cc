// property_tests/bench/service/wide/slow_disk.cc: a preloaded library that stands for a slow disk.
//
// Once the file that SLOW_DISK_FLAG names exists, the kernel's page cache seems empty, and each read that misses it takes 5 ms.
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

namespace {

// Returns whether these bytes were in the page cache. With `brings`, they are afterwards.
bool look_up(int file, off_t offset, size_t size, bool brings) {
  constexpr off_t kPageBytes = 4096;
  static const char* const flag = std::getenv("SLOW_DISK_FLAG");  // NOLINT(concurrency-mt-unsafe): nothing sets a variable
  static std::mutex mutex;
  static std::set<std::pair<ino_t, off_t>> pages;
  struct stat status = {};
  if (flag == nullptr || ::access(flag, F_OK) != 0 || ::fstat(file, &status) != 0) return true;

  const std::lock_guard lock(mutex);
  bool has_all = true;
  for (off_t page = offset / kPageBytes; page * kPageBytes < offset + static_cast<off_t>(size); ++page) {
    has_all = has_all && pages.contains({status.st_ino, page});
    if (brings) pages.emplace(status.st_ino, page);
  }
  return has_all;
}

}  // namespace

extern "C" {

ssize_t slow_pread(int file, void* into, size_t size, off_t offset) __asm__("pread64");
ssize_t slow_pread(int file, void* into, size_t size, off_t offset) {
  if (!look_up(file, offset, size, false)) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    look_up(file, offset, size, true);
  }
  return ::syscall(SYS_pread64, file, into, size, offset);
}

// A member calls it only with RWF_NOWAIT and one piece.
ssize_t slow_preadv2(int file, const iovec* pieces, int count, off_t offset, int flags) __asm__("preadv64v2");
ssize_t slow_preadv2(int file, const iovec* pieces, int count, off_t offset, int flags) {
  if (look_up(file, offset, pieces->iov_len, false)) return ::syscall(SYS_preadv2, file, pieces, count, offset, 0, flags);
  errno = EAGAIN;
  return -1;
}
}
