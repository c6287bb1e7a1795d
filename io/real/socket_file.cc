#include "io/real/socket_file.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "io/real/descriptor.h"

namespace io::real::inline lockstep_internal {

SocketFile::SocketFile(const SocketAddress& bound) {
  struct stat status{};
  const std::string path = bound.address().host;
  if (bound.family() != AF_UNIX || ::lstat(path.c_str(), &status) != 0) return;
  path_ = path;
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
