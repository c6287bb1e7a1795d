#include "io/real/space_reclaimer.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <thread>
#include <vector>

namespace io::real::inline lockstep_internal {

namespace {

// Each holds two descriptors. If deletions outrun the thread, further files are freed at once.
constexpr std::size_t kPendingFilesMax = 24;

// Whether the member can do without this file's space for a while.
bool has_spare_space(const Descriptor& file, std::uint64_t size) {
  constexpr std::uint64_t kSpareBytesMin = std::uint64_t{1} << 30U;
  struct statvfs status{};
  return ::fstatvfs(file.get(), &status) == 0 && status.f_bavail * status.f_frsize >= kSpareBytesMin + size;
}

// The kernel grants a write lease only to the sole user of a file (fcntl(2)). A process that opens the file during the lease causes a
// signal. SIGURG is ignored by default, whereas SIGIO would end this process.
bool is_only_descriptor(const Descriptor& file) {
  return ::fcntl(file.get(), F_SETSIG, SIGURG) == 0 && ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_UNLCK) == 0;
}

// These local file systems have the mount option `discard`. On others, an open descriptor may do harm: NFS and FUSE keep a hidden name for
// a deleted file until it is closed, so that its directory cannot be removed.
bool supports_discard(const Descriptor& file) {
  struct statfs status{};
  if (::fstatfs(file.get(), &status) != 0) return false;
  const auto type = static_cast<std::uint32_t>(status.f_type);
  return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC || type == F2FS_SUPER_MAGIC;
}

// Returns a closed descriptor if the file should be freed at once.
Descriptor open_if_worth_pacing(int root, const std::string& path) {
  struct stat status{};
  if (::fstatat(root, path.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(status.st_mode)) return {};
  const auto size = static_cast<std::uint64_t>(status.st_size);
  if (size <= kReclaimStepBytes || status.st_nlink != 1) return {};
  Descriptor file(::openat(root, path.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open() || !supports_discard(file) || !has_spare_space(file, size)) return {};
  return file;
}

Descriptor open_parent(int root, const std::string& path) {
  const std::size_t slash = path.rfind('/');
  const std::string parent = slash == std::string::npos ? "." : path.substr(0, slash);
  return Descriptor(::openat(root, parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

}  // namespace

void shorten_in_steps(std::uint64_t size, const std::function<bool(std::uint64_t)>& shorten_to) {
  constexpr std::chrono::steady_clock::duration kPauseMax = std::chrono::milliseconds(50);
  while (size > kReclaimStepBytes) {
    size -= kReclaimStepBytes;
    const auto began = std::chrono::steady_clock::now();
    if (!shorten_to(size)) return;
    std::this_thread::sleep_for(std::min(std::chrono::steady_clock::now() - began, kPauseMax));
  }
}

void reclaim_if_unused(const Descriptor& file, const std::atomic<bool>& is_cancelled) {
  struct stat status{};
  if (::fstat(file.get(), &status) != 0 || status.st_nlink != 0) return;
  shorten_in_steps(static_cast<std::uint64_t>(status.st_size), [&](std::uint64_t size) {
    if (is_cancelled || !has_spare_space(file, size) || !is_only_descriptor(file)) return false;
    // A journaling file system discards when it commits. Without the sync, it would gather the steps of several seconds.
    return ::ftruncate(file.get(), static_cast<off_t>(size)) == 0 && ::fdatasync(file.get()) == 0;
  });
}

SpaceReclaimer::~SpaceReclaimer() {
  is_stopping_ = true;
  queue_.close();
  if (thread_) thread_->join();
}

int SpaceReclaimer::unlink(int root, const std::string& path) {
  const bool may_pace = pending_count() < kPendingFilesMax && !fate_->skips();
  Descriptor file = may_pace ? open_if_worth_pacing(root, path) : Descriptor();
  if (::unlinkat(root, path.c_str(), 0) != 0) return errno;
  if (!file.is_open()) return 0;

  Descriptor directory = open_parent(root, path);
  if (!directory.is_open() || !start_once()) return 0;
  {
    const std::lock_guard lock(mutex_);
    pending_files_.insert(file.get());
  }
  std::vector<Deleted> batch;
  batch.push_back({std::move(file), std::move(directory)});
  queue_.hand_over(batch);
  return 0;
}

std::size_t SpaceReclaimer::pending_count() const {
  const std::lock_guard lock(mutex_);
  return pending_files_.size();
}

std::uint64_t SpaceReclaimer::pending_bytes(int descriptor) const {
  const std::lock_guard lock(mutex_);
  struct stat place{};
  if (pending_files_.empty() || ::fstat(descriptor, &place) != 0) return 0;
  std::uint64_t bytes = 0;
  for (const int file : pending_files_) {
    struct stat status{};
    if (::fstat(file, &status) == 0 && status.st_dev == place.st_dev) bytes += static_cast<std::uint64_t>(status.st_blocks) * S_BLKSIZE;
  }
  return bytes;
}

bool SpaceReclaimer::start_once() {
  const std::lock_guard lock(mutex_);
  if (!thread_) thread_ = try_start_thread("reclaim", [this] { run(); });
  return thread_.has_value();
}

void SpaceReclaimer::run() {
  for (std::vector<Deleted> batch; queue_.take(batch); batch.clear()) {
    for (Deleted& next : batch) {
      const Deleted deleted = std::move(next);  // closes the file after the lock is released, since that can be slow
      reclaim(deleted);
      const std::lock_guard lock(mutex_);
      pending_files_.erase(deleted.file.get());
    }
  }
}

void SpaceReclaimer::reclaim(const Deleted& deleted) {
  if (is_stopping_) return;
  // Otherwise a crash could bring the name back, with a shortened file.
  if (::fsync(deleted.directory.get()) == 0) return reclaim_if_unused(deleted.file, is_stopping_);
  // A failed sync is final, as everywhere. But some file systems refuse to sync a directory that has been removed meanwhile.
  const int error_number = errno;
  if (error_number != ENOENT && error_number != ESTALE) static_cast<void>(fate_->settle(error_number, "sync a directory"));
}

}  // namespace io::real
