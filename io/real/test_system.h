// io/real/test_system.h: lets a test observe system calls, or make them fail as if a resource were exhausted.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace io::real {

struct TestSystem {
  bool has_threads = true;
  bool has_epoll_watches = true;
  std::vector<ino_t> synced;           // the files passed to fsync()
  std::vector<std::string> addresses;  // of the host `several.test`
};
TestSystem& test_system();

}  // namespace io::real
