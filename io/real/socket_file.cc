#include "io/real/socket_file.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

base::Result<SocketPath> open_socket_path(const Address& address, const std::string& action) {
  ASSERT(is_unix_socket(address));
  if (const std::optional<SocketAddress> direct = SocketAddress::from_literal(address)) return SocketPath{Descriptor(), *direct};

  const std::string& path = address.host;
  const std::string what = action + " " + path;
  const std::size_t slash = path.rfind('/');
  const std::string parent = path.substr(0, slash + 1);
  Descriptor directory(::open(parent.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!directory.is_open()) return base::fail(error_of(errno, what));

  const std::string short_path = "/proc/self/fd/" + std::to_string(directory.get()) + path.substr(slash);
  const std::optional<SocketAddress> indirect = SocketAddress::from_literal({short_path, 0});
  if (!indirect) return base::fail(base::Code::invalid, what + ": the file name is too long for a Unix socket");
  return SocketPath{std::move(directory), *indirect};
}

SocketFile::SocketFile(const Address& bound) {
  struct stat status{};
  if (!is_unix_socket(bound) || ::lstat(bound.host.c_str(), &status) != 0) return;
  path_ = bound.host;
  device_ = status.st_dev;
  number_ = status.st_ino;
}

SocketFile::SocketFile(SocketFile&& other) noexcept
    : path_(std::exchange(other.path_, std::string())), device_(other.device_), number_(other.number_) {}

SocketFile::~SocketFile() {
  struct stat status{};
  if (path_.empty() || ::lstat(path_.c_str(), &status) != 0) return;
  if (status.st_dev == device_ && status.st_ino == number_) ::unlink(path_.c_str());
}

bool remove_left_socket(const SocketAddress& place) {
  struct stat status{};
  const std::string path = place.address().host;
  if (place.family() != AF_UNIX || ::lstat(path.c_str(), &status) != 0 || !S_ISSOCK(status.st_mode)) return false;
  const Descriptor caller(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!caller.is_open() || ::connect(caller.get(), place.data(), place.size()) == 0 || errno != ECONNREFUSED) return false;
  return ::unlink(path.c_str()) == 0;
}

}  // namespace io::real
