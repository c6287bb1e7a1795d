#include "apps/lib/client/part_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace lockstep {

namespace {

using io::real::Descriptor;

constexpr mode_t kOwnerOnly = 0600;

std::unexpected<base::Error> system_error(std::string_view what, const std::string& path) {
  return base::fail(base::Code::io, "could not " + std::string(what) + " " + path + " (" + std::strerror(errno) + ")");
}

// Another process may have finished and renamed the file since we opened it.
bool is_still_at(const Descriptor& file, const std::string& path) {
  struct stat opened{};
  struct stat found{};
  return ::fstat(file.get(), &opened) == 0 && ::lstat(path.c_str(), &found) == 0 && opened.st_dev == found.st_dev &&
         opened.st_ino == found.st_ino;
}

// A rename is durable once the directory is synced. Some file systems neither support nor need that.
base::Status sync_directory_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  const std::string directory = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  const Descriptor opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened.is_open()) return system_error("open", directory);
  if (::fsync(opened.get()) != 0 && errno != EINVAL) return system_error("sync", directory);
  return {};
}

}  // namespace

base::Result<PartFile> PartFile::create(const std::string& path) {
  struct stat found{};
  if (::stat(path.c_str(), &found) == 0 && !S_ISREG(found.st_mode)) return base::fail(base::Code::invalid, path + " is not a regular file");
  const std::string part = path + ".part";
  for (;;) {
    Descriptor file(::open(part.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, kOwnerOnly));
    if (!file.is_open()) return system_error("open", part);
    if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno == EWOULDBLOCK) return base::fail(base::Code::unavailable, part + " is being written by another process");
      return system_error("lock", part);
    }
    if (!is_still_at(file, part)) continue;
    // A killed process may have left data in the file.
    if (::fchmod(file.get(), kOwnerOnly) != 0 || ::ftruncate(file.get(), 0) != 0) return system_error("empty", part);
    return PartFile(path, std::move(file));
  }
}

PartFile::~PartFile() {
  if (file_.is_open()) ::unlink(part_path().c_str());
}

base::Status PartFile::write(std::string_view bytes) {
  is_empty_ = is_empty_ && bytes.empty();
  while (!bytes.empty()) {
    const ssize_t written = ::write(file_.get(), bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return system_error("write", part_path());
    bytes.remove_prefix(static_cast<std::size_t>(written));
    errno = writeback_.on_write_paced(file_.get(), static_cast<std::size_t>(written));
    if (errno != 0) return system_error("write", part_path());
  }
  return {};
}

base::Status PartFile::finish() {
  if (::fsync(file_.get()) != 0) return system_error("fsync", part_path());
  if (std::rename(part_path().c_str(), path_.c_str()) != 0) return system_error("rename to " + path_, part_path());
  file_.reset();
  return sync_directory_of(path_);
}

}  // namespace lockstep
