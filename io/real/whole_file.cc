#include "io/real/whole_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>

#include "io/real/descriptor.h"
#include "io/real/errors.h"
#include "io/real/log_target.h"

namespace io::real::inline lockstep_internal {

base::Result<std::string> read_to_end(int descriptor, std::size_t mebibytes_max) {
  std::string bytes;
  std::array<char, 16384> piece{};
  for (;;) {
    const ssize_t count = ::read(descriptor, piece.data(), piece.size());
    if (count == 0) return bytes;
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return base::fail(base::Code::io, reason_text(errno));

    const auto size = static_cast<std::size_t>(count);
    if (bytes.size() + size > mebibytes_max << 20U) {
      return base::fail(base::Code::invalid, "it has more than " + std::to_string(mebibytes_max) + " MiB");
    }
    bytes.append(piece.data(), size);
  }
}

base::Result<std::string> read_file(const std::string& path, std::size_t mebibytes_max) {
  const std::string what = "cannot read " + path;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY));
  if (!file.is_open()) return base::fail(error_of(errno, what));
  base::Result<std::string> bytes = read_to_end(file.get(), mebibytes_max);
  if (!bytes) return base::fail(bytes.error().code, what + ": " + bytes.error().detail);
  return bytes;
}

// Some file systems, such as NFS, report a failed write only when the file is closed.
base::Status write_file(const std::string& path, std::string_view bytes, mode_t mode) {
  const std::string what = "cannot write " + path;
  Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOCTTY, mode));
  if (file.is_open() && write_whole(file.get(), bytes) && ::close(file.release()) == 0) return {};
  return base::fail(error_of(errno, what));
}

base::Status replace_file(const std::string& path, std::string_view bytes) {
  const std::string what = "cannot write " + path;
  const std::string part = path + ".part";
  Descriptor file(::open(part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666));
  if (!file.is_open()) return base::fail(error_of(errno, what));
  const bool is_durable = write_whole(file.get(), bytes) && ::fsync(file.get()) == 0 && ::close(file.release()) == 0;
  if (is_durable && std::rename(part.c_str(), path.c_str()) == 0) return {};

  const base::Error error = error_of(errno, what);
  ::unlink(part.c_str());
  return base::fail(error);
}

}  // namespace io::real
