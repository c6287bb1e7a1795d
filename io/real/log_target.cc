#include "io/real/log_target.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstddef>

namespace io::real::inline lockstep_internal {

bool write_whole(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t count = ::write(descriptor, text.data(), text.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    text.remove_prefix(static_cast<std::size_t>(count));
  }
  return true;
}

void write_to_stderr(std::string_view text) {
  constexpr int kTimeoutMilliseconds = 1000;
  pollfd out{STDERR_FILENO, POLLOUT, 0};
  while (!text.empty() && ::poll(&out, 1, kTimeoutMilliseconds) != 0) {
    const std::string_view part = text.substr(0, PIPE_BUF);  // a writable pipe has space for this much
    if (!write_whole(STDERR_FILENO, part)) return;
    text.remove_prefix(part.size());
  }
}

}  // namespace io::real
