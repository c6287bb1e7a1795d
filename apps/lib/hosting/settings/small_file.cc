#include "apps/lib/hosting/settings/small_file.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstring>

#include "io/real/descriptor.h"

namespace hosting::inline lockstep_internal {

base::Result<std::string> read_small_file(const std::string& path) {
  constexpr std::size_t kBytesMax = 1U << 20U;
  constexpr std::chrono::seconds kTimeout{4};
  // Without O_NONBLOCK, opening a FIFO waits for a writer.
  const io::real::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK));
  if (!file.is_open()) return base::fail(base::Code::io, std::strerror(errno));
  const auto deadline = std::chrono::steady_clock::now() + kTimeout;
  std::string bytes;
  while (bytes.size() <= kBytesMax) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd wanted{file.get(), POLLIN, 0};
    const int ready = left.count() > 0 ? ::poll(&wanted, 1, static_cast<int>(left.count())) : 0;
    if (ready == 0) {
      return base::fail(base::Code::io, "the input did not end within " + std::to_string(kTimeout.count()) + " s; use a regular file");
    }
    std::array<char, 16384> part{};
    const ssize_t count = ready > 0 ? ::read(file.get(), part.data(), part.size()) : -1;
    if (count == 0) return bytes;
    if (count > 0) bytes.append(part.data(), static_cast<std::size_t>(count));
    else if (errno != EINTR && errno != EAGAIN) return base::fail(base::Code::io, std::strerror(errno));
  }
  return base::fail(base::Code::invalid, "the file is larger than 1 MiB");
}

}  // namespace hosting
