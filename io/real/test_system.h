// io/real/test_system.h: lets a test observe system calls, or make them fail as if a resource were exhausted.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

namespace io::real {

struct TestSystem {
  bool has_threads = true;
  bool has_epoll_watches = true;
  bool has_nowait_bug = false;         // preadv2() returns 0, as it may on Linux 5.9 and 5.10
  int read_error = 0;                  // the errno of pread()
  int writeback_error = 0;             // the errno of sync_file_range()
  int file_system_type = 0;            // what fstatfs() reports, unless it is 0
  std::function<void()> before_sync;   // fsync() calls it
  std::vector<ino_t> synced;           // the files passed to fsync()
  std::vector<std::string> addresses;  // the addresses of the host `several.test`
};
TestSystem& test_system();

}  // namespace io::real
