#include "io/real/tls/file_bytes.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "io/real/descriptor.h"
#include "io/real/errors.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

constexpr std::size_t kFileBytesMax = 64U << 20U;  // a CRL of more than a million entries

}  // namespace

base::Result<std::string> read_bytes(const std::string& file) {
  // Opening a FIFO without a writer would block startup.
  const Descriptor in(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  std::string bytes;
  std::array<char, 16384> part{};
  ssize_t count = in.is_open() ? 1 : -1;
  while (count > 0 || (count < 0 && errno == EINTR && in.is_open())) {
    count = ::read(in.get(), part.data(), part.size());
    if (count > 0 && bytes.size() >= kFileBytesMax) {
      return base::fail(base::Code::invalid, file + ": is larger than 64 MiB: expected certificates, a key or CRLs");
    }
    if (count > 0) bytes.append(part.data(), static_cast<std::size_t>(count));
  }
  if (count < 0) return base::fail(error_of(errno, "read " + file));
  return bytes;
}

}  // namespace io::real::tls
