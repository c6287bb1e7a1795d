#include "io/real/disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <thread>
#include <utility>

#include "core/base/assert.h"
#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

namespace {

// Paths come from our own code: one that leaves the data directory is a bug, not a request.
std::string checked(std::string_view path) {
  ASSERT(path.empty() || path.front() != '/');
  ASSERT(path.find('\0') == std::string_view::npos);
  const std::string framed = "/" + std::string(path) + "/";
  ASSERT(framed.find("/../") == std::string::npos);
  return path.empty() ? std::string(".") : std::string(path);
}

}  // namespace

RealDisk::RealDisk(RealLoop& loop, const DataDirectory& directory)
    : directory_(directory), directories_(directory.descriptor()), wal_thread_(loop) {}

void RealDisk::abandon() {
  is_abandoned_ = true;
  wal_thread_.abandon();
}

void RealDisk::rest(base::Duration time) {
  if (!is_abandoned_) std::this_thread::sleep_for(time);
}

std::unexpected<base::Error> RealDisk::failed(const char* operation, const std::string& path) const {
  base::Error error = error_of(errno, std::string(operation) + " " + path);
  if (error.code == base::Code::overloaded && is_abandoned_) error.code = base::Code::io;  // or a job would go on waiting
  return base::fail(std::move(error));
}

base::Result<File> RealDisk::open_file(std::string_view path, int flags) {
  const std::string name = checked(path);
  Descriptor descriptor(::openat(directory_.descriptor(), name.c_str(), flags | O_RDWR | O_CLOEXEC, kFileMode));
  if (!descriptor.is_open()) return failed("open", name);
  return File(std::move(descriptor), name, fate_);
}

base::Result<std::unique_ptr<LogFile>> RealDisk::open_log_file(std::string_view path) {
  base::Result<File> file = open_file(path, 0);
  if (!file) return base::fail(std::move(file.error()));
  return std::make_unique<RealLogFile>(wal_thread_, std::move(*file));
}

base::Result<std::unique_ptr<PageFile>> RealDisk::open_page_file(std::string_view path, Open mode) {
  base::Result<File> file = open_file(path, mode == Open::create ? O_CREAT : 0);
  if (!file) return base::fail(std::move(file.error()));
  return std::make_unique<RealPageFile>(std::move(*file));
}

base::Status RealDisk::create_directory(std::string_view path) {
  const std::string name = checked(path);
  if (::mkdirat(directory_.descriptor(), name.c_str(), kDirectoryMode) == 0) return {};
  if (errno != EEXIST) return failed("create directory", name);
  struct stat status {};
  if (::fstatat(directory_.descriptor(), name.c_str(), &status, 0) != 0) return failed("create directory", name);
  if (!S_ISDIR(status.st_mode)) return base::fail(base::Code::io, "create directory " + name + ": a file of that name exists");
  return {};
}

base::Status RealDisk::rename(std::string_view from, std::string_view to) {
  const std::string from_name = checked(from);
  const std::string to_name = checked(to);
  if (::renameat(directory_.descriptor(), from_name.c_str(), directory_.descriptor(), to_name.c_str()) != 0) {
    return failed("rename", from_name + " to " + to_name);
  }
  directories_.forget(from);
  directories_.forget(to);
  // After a power loss during a rename, btrfs may show both names. The kernel does nothing if that rename is repeated (rename(2)).
  struct stat left {};
  const bool has_both_names = from != to && ::fstatat(directory_.descriptor(), from_name.c_str(), &left, AT_SYMLINK_NOFOLLOW) == 0 &&
                              S_ISREG(left.st_mode) && left.st_nlink > 1;
  return has_both_names ? remove(from) : base::Status();
}

base::Status RealDisk::remove(std::string_view path) {
  const std::string name = checked(path);
  errno = reclaimer_.unlink(directory_.descriptor(), name);
  if (errno == 0) return {};
  if (errno != EISDIR) return failed("remove", name);
  if (::unlinkat(directory_.descriptor(), name.c_str(), AT_REMOVEDIR) != 0) return failed("remove", name);
  directories_.forget(path);  // another one may get the name
  return {};
}

base::Result<bool> RealDisk::exists(std::string_view path) {
  const std::string name = checked(path);
  struct stat status {};
  if (::fstatat(directory_.descriptor(), name.c_str(), &status, 0) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return failed("look up", name);
}

base::Result<std::vector<std::string>> RealDisk::list(std::string_view directory) {
  const std::string path = checked(directory);
  // fdopendir() takes the descriptor over, so it gets one of its own.
  Descriptor descriptor(::openat(directory_.descriptor(), path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  DIR* const stream = descriptor.is_open() ? ::fdopendir(descriptor.get()) : nullptr;
  if (stream == nullptr) return failed("list", path);
  static_cast<void>(descriptor.release());

  std::vector<std::string> names;
  errno = 0;
  while (const dirent* entry = ::readdir(stream)) {
    const std::string_view name = entry->d_name;
    const bool is_lock = directory.empty() && name == kLockFileName;
    if (name != "." && name != ".." && !is_lock) names.emplace_back(name);
    errno = 0;
  }
  const int error_number = errno;
  ::closedir(stream);
  if (error_number != 0) return base::fail(error_of(error_number, "list " + path));
  std::sort(names.begin(), names.end());
  return names;
}

base::Status RealDisk::sync_directory(std::string_view directory) {
  const std::string path = checked(directory);
  const auto held = directories_.get(directory, "sync directory");
  if (!held) {
    const bool is_final = held.error().code == base::Code::overloaded && is_abandoned_;
    return base::fail(is_final ? base::Code::io : held.error().code, held.error().detail);
  }
  const int error_number = fate_->skips() || ::fsync((*held)->get()) == 0 ? 0 : errno;
  return fate_->settle(error_number, "sync directory " + path);
}

}  // namespace io::real
