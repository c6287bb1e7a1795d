// io/real/space_reclaimer.h: returns the space of deleted files to the file system in small steps.
//
// With the mount option `discard`, a sync of the WAL waits until the device has discarded all blocks that were freed before it. The kernel
// frees a deleted file when its last descriptor closes. So the reclaimer keeps one open, and shortens the file first.
//
// Invariant: it shortens only a file that nothing can read any more. The file has no name, not even after a crash, and no other descriptor.
// In every other case, and after any error, it just closes the file. If the process dies, the kernel frees the rest.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "io/real/descriptor.h"
#include "io/real/handoff.h"
#include "io/real/sync_fate.h"
#include "io/real/thread.h"

namespace io::real::inline lockstep_internal {

inline constexpr std::uint64_t kReclaimStepBytes = 4U << 20U;

// Calls `shorten_to` with falling sizes, and pauses after each call for as long as it took. Stops when it returns false, or one step is left.
void shorten_in_steps(std::uint64_t size, const std::function<bool(std::uint64_t)>& shorten_to);

// Shortens a file that has no name and no other descriptor. It leaves any other file alone. It stops early if the file system is short of
// space, because the caller's close() then frees the rest at once.
void reclaim_if_unused(const Descriptor& file, const std::atomic<bool>& is_cancelled = false);

// Any thread may use this class. It starts a thread of its own when the first large file is deleted.
class SpaceReclaimer {
 public:
  explicit SpaceReclaimer(std::shared_ptr<SyncFate> fate) : fate_(std::move(fate)) {}
  SpaceReclaimer(const SpaceReclaimer&) = delete;
  SpaceReclaimer& operator=(const SpaceReclaimer&) = delete;
  // Frees the remaining files at once.
  ~SpaceReclaimer();

  // Removes a file as unlinkat() does. Returns 0 or an error number.
  int unlink(int root, const std::string& path);
  // How many deleted files still hold space.
  std::size_t pending_count() const;
  // The space that they hold on the file system of this descriptor. It counts as free, because the reclaimer returns all of it at once
  // long before the disk is full.
  std::uint64_t pending_bytes(int descriptor) const;

 private:
  struct Deleted {
    Descriptor file;
    Descriptor directory;
  };

  bool start_once();
  void run();
  void reclaim(const Deleted& deleted);

  const std::shared_ptr<SyncFate> fate_;
  std::atomic<bool> is_stopping_ = false;
  ToThread<Deleted> queue_;
  mutable std::mutex mutex_;     // guards the following members
  std::set<int> pending_files_;  // each stays open for as long as it is listed
  std::optional<Thread> thread_;
};

}  // namespace io::real
