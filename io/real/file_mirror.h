// io/real/file_mirror.h: small blocks of memory that a thread copies into files, so that they outlive the process.
//
// The owner changes a block with ordinary stores, and never waits for the file system. A shared mapping of the file would save the thread,
// but a store into one waits while the file system is frozen, and ends the process with SIGBUS if a full disk needs a new block.
//
// A file lags behind its block by up to kPeriod, or for as long as its disk takes no writes. It may have a change in part, and it is never
// synced. So its reader must accept any mixture of earlier contents.
#pragma once

#include <semaphore.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <span>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/real/descriptor.h"
#include "io/real/thread.h"

namespace io::real::inline lockstep_internal {

class FileMirror {
 public:
  // The time between two copies, while changes are announced.
  static constexpr base::Duration kPeriod = std::chrono::milliseconds(5);
  // The same after a second without any. A change that is not announced waits for this long at most.
  static constexpr base::Duration kIdlePeriod = std::chrono::milliseconds(100);

  FileMirror();
  FileMirror(const FileMirror&) = delete;
  FileMirror& operator=(const FileMirror&) = delete;
  // Writes the blocks once more.
  ~FileMirror();

  // Returns a block with the file's content, and zeros where the file has none. It is aligned for 64-bit numbers, and lives as long as the
  // mirror. `path` is relative to the descriptor `directory`. Requires: `size` is a multiple of 8, and start() has not been called.
  base::Result<std::span<std::byte>> add(int directory, const char* path, std::size_t size);
  // Writes the blocks, and starts the thread.
  void start();

  // The functions below are for any thread. This one costs one load, unless the thread is idle.
  void announce_change() {
    if (is_idle_.load(std::memory_order_relaxed) && is_idle_.exchange(false)) ::sem_post(&wake_);
  }
  // Has the thread write the blocks now, and waits for that until the timeout. It does not wait at all while an earlier call's write is
  // still stuck. Returns whether the thread has finished.
  bool write_within(base::Duration timeout);
  // Writes the blocks on the calling thread, however long that takes. A signal handler may call it.
  void write_now() const;

 private:
  struct WordRange {
    std::size_t first = 0;
    std::size_t end = 0;

    bool is_empty() const { return first == end; }
    // Returns the smallest range that covers both.
    WordRange with(WordRange other) const;
  };
  struct Block {
    Descriptor file;
    std::vector<std::uint64_t> words;
    // Only the thread uses these two. Outside `unsettled`, the file has the words of `compared`.
    std::vector<std::uint64_t> compared;
    WordRange unsettled;
  };

  static WordRange copy_changes(const volatile std::uint64_t* words, std::span<std::uint64_t> copy);
  static bool write_words(const Block& block, WordRange range);
  static bool write_changes(Block& block);
  void run();

  std::list<Block> blocks_;
  sem_t wake_{};
  sem_t done_{};
  std::atomic<bool> is_idle_ = false;
  std::atomic<bool> is_stopping_ = false;
  std::atomic<std::uint64_t> requested_count_ = 0;  // the calls of write_within()
  std::atomic<std::uint64_t> served_count_ = 0;     // invariant: served_count_ <= requested_count_
  std::atomic<std::uint64_t> timed_out_ = 0;        // the number of the last call that has given up
  Thread thread_;
};

}  // namespace io::real
