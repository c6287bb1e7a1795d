#include "apps/lib/client/backup_source.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace lockstep {

namespace {

base::Error unreadable(const std::string& path) { return {base::Code::io, path + " cannot be read: " + std::strerror(errno)}; }

}  // namespace

base::Result<BackupSource> BackupSource::open(const std::string& path) {
  // Without O_NONBLOCK a pipe would keep us waiting for its writer.
  io::real::Descriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open()) return base::fail(unreadable(path));
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return base::fail(unreadable(path));
  if (S_ISDIR(status.st_mode)) {
    return base::fail(base::Code::invalid, path + " is a directory: name a file; in an etcd data directory, use member/snap/db");
  }
  if (!S_ISREG(status.st_mode))
    return base::fail(base::Code::invalid, path + " is not a regular file; a backup is read more than once, so a pipe does not work");
  return BackupSource(path, std::move(file));
}

base::Result<std::size_t> BackupSource::read(std::uint64_t offset, std::span<std::byte> into) {
  std::size_t done = 0;
  while (done < into.size()) {
    const ssize_t count = ::pread(file_.get(), into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return base::fail(unreadable(path_));
    if (count == 0) break;
    done += static_cast<std::size_t>(count);
  }
  return done;
}

base::Result<std::uint64_t> BackupSource::size() {
  struct stat status{};
  if (::fstat(file_.get(), &status) != 0) return base::fail(unreadable(path_));
  return static_cast<std::uint64_t>(status.st_size);
}

}  // namespace lockstep
