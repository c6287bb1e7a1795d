#include "io/real/test_system.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>

namespace io::real {

TestSystem& test_system() {
  static TestSystem system;
  return system;
}

}  // namespace io::real

// Found by the linker before those of the C library.
extern "C" {

#if defined(__has_feature)
#if __has_feature(thread_sanitizer) || __has_feature(address_sanitizer)
#define LOCKSTEP_SANITIZED
// The interceptor of the sanitizer, which our definition hides from the linker. The sanitizer aborts on a thread whose creation it did not see.
int __interceptor_pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*), void* argument);
#endif
#endif

int fsync(int fd) {
  if (io::real::test_system().before_sync) io::real::test_system().before_sync();
  struct stat status{};
  if (::fstat(fd, &status) == 0) io::real::test_system().synced.push_back(status.st_ino);
  return static_cast<int>(::syscall(SYS_fsync, fd));
}

int sync_file_range(int fd, off64_t offset, off64_t size, unsigned flags) {
  if (io::real::test_system().writeback_error == 0) return static_cast<int>(::syscall(SYS_sync_file_range, fd, offset, size, flags));
  errno = io::real::test_system().writeback_error;
  return -1;
}

// These have names of their own, because the headers may define the library's inline.
ssize_t pread_for_tests(int fd, void* into, size_t size, off_t offset) __asm__("pread64");
ssize_t pread_for_tests(int fd, void* into, size_t size, off_t offset) {
  if (io::real::test_system().read_error == 0) return ::syscall(SYS_pread64, fd, into, size, offset);
  errno = io::real::test_system().read_error;
  return -1;
}

ssize_t preadv2_for_tests(int fd, const iovec* pieces, int count, off_t offset, int flags) __asm__("preadv64v2");
ssize_t preadv2_for_tests(int fd, const iovec* pieces, int count, off_t offset, int flags) {
  return io::real::test_system().has_nowait_bug ? 0 : ::syscall(SYS_preadv2, fd, pieces, count, offset, 0, flags);
}

int fstatfs_for_tests(int fd, struct statfs* status) __asm__("fstatfs64");
int fstatfs_for_tests(int fd, struct statfs* status) {
  const int result = static_cast<int>(::syscall(SYS_fstatfs, fd, status));
  if (io::real::test_system().file_system_type != 0) status->f_type = io::real::test_system().file_system_type;
  return result;
}

int epoll_ctl(int epoll, int operation, int fd, epoll_event* event) noexcept {
  if (operation == EPOLL_CTL_ADD && !io::real::test_system().has_epoll_watches) {
    errno = ENOSPC;
    return -1;
  }
  return static_cast<int>(::syscall(SYS_epoll_ctl, epoll, operation, fd, event));
}

int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** result) {
  using Resolver = int (*)(const char*, const char*, const addrinfo*, addrinfo**);
  static const auto resolve = reinterpret_cast<Resolver>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  if (host == nullptr || std::string_view(host) != "several.test") return resolve(host, service, hints, result);
  for (const std::string& address : io::real::test_system().addresses) {
    if (const int failed = resolve(address.c_str(), service, hints, result); failed != 0) return failed;
    while (*result != nullptr) result = &(*result)->ai_next;
  }
  return 0;
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*), void* argument) {
  if (!io::real::test_system().has_threads) return EAGAIN;
#ifdef LOCKSTEP_SANITIZED
  return __interceptor_pthread_create(thread, attributes, run, argument);
#else
  using Create = int (*)(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*);
  static const auto create = reinterpret_cast<Create>(::dlsym(RTLD_NEXT, "pthread_create"));
  return create(thread, attributes, run, argument);
#endif
}

}  // extern "C"
