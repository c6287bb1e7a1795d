#include "io/real/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>

#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

namespace {

base::Error refused(int error_number, const std::string& path, const char* why) {
  return error_of(error_number, "data directory " + path + " " + why);
}

}  // namespace

// A name is durable once the directory that it stands in has been synced, and an earlier start may have ended before that. Directories above
// may be as new, so it goes on up to the root of the file system. What belongs to somebody else and cannot be opened was there before.
int sync_names_above(const Descriptor& directory) {
  struct stat below {};
  if (::fstat(directory.get(), &below) != 0) return errno;
  Descriptor parent(::openat(directory.get(), "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  while (parent.is_open()) {
    struct stat status {};
    if (::fstat(parent.get(), &status) != 0) return errno;
    const bool is_root = status.st_dev != below.st_dev || status.st_ino == below.st_ino;
    if (is_root) return 0;
    // EINVAL: a file system without such syncs, EROFS: one where nothing can be new.
    if (::fsync(parent.get()) != 0 && errno != EINVAL && errno != EROFS) return errno;
    below = status;
    parent = Descriptor(::openat(parent.get(), "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  }
  return 0;
}

base::Result<DataDirectory> DataDirectory::open_unlocked(const std::string& path) {
  DataDirectory result;
  result.path_ = path;
  result.directory_ = Descriptor(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!result.directory_.is_open()) {
    if (errno == ENOTDIR) return base::fail(base::Code::invalid, "data directory " + path + " is not a directory");
    return base::fail(refused(errno, path, "cannot be opened"));
  }
  return result;
}

base::Status DataDirectory::lock(int operation) const {
  if (::flock(lock_.get(), operation | LOCK_NB) == 0) return {};
  if (errno == EWOULDBLOCK) return base::fail(base::Code::unavailable, "data directory " + path_ + " is in use by another process or member");
  return base::fail(refused(errno, path_, "cannot be locked"));
}

void DataDirectory::unlock() const { ::flock(lock_.get(), LOCK_UN); }

base::Result<DataDirectory> DataDirectory::open_read_only(const std::string& path) {
  base::Result<DataDirectory> opened = open_unlocked(path);
  if (!opened) return opened;
  const std::string lock_name(kLockFileName);
  opened->lock_ = Descriptor(::openat(opened->descriptor(), lock_name.c_str(), O_RDONLY | O_CLOEXEC));
  if (!opened->lock_.is_open() && errno == ENOENT) return opened;  // a copy, in which no member has run
  if (!opened->lock_.is_open()) return base::fail(refused(errno, path, "cannot be locked"));
  if (const base::Status locked = opened->lock(LOCK_SH); !locked) return base::fail(locked.error());
  return opened;
}

base::Result<DataDirectory> DataDirectory::open(const std::string& path) {
  if (::mkdir(path.c_str(), kDirectoryMode) != 0 && errno != EEXIST) return base::fail(refused(errno, path, "cannot be created"));
  base::Result<DataDirectory> opened = open_unlocked(path);
  if (!opened) return opened;
  DataDirectory& result = *opened;

  const std::string lock_name(kLockFileName);
  result.lock_ = Descriptor(::openat(result.descriptor(), lock_name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, kFileMode));
  if (!result.lock_.is_open()) return base::fail(refused(errno, path, "is not writable"));
  if (const base::Status locked = result.lock(LOCK_EX); !locked) return base::fail(locked.error());
  if (const int error_number = sync_names_above(result.directory_); error_number != 0) {
    return base::fail(refused(error_number, path, "cannot be synced"));
  }
  return opened;
}

}  // namespace io::real
