#include "io/real/file_mirror.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "io/real/data_directory.h"
#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

namespace {

constexpr std::size_t kWordBytes = sizeof(std::uint64_t);

timespec deadline_after(base::Duration timeout) {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  const std::int64_t nanoseconds = now.tv_nsec + timeout.count();
  return {now.tv_sec + nanoseconds / 1'000'000'000, nanoseconds % 1'000'000'000};
}

// Returns false at the deadline.
bool wait_until(sem_t& semaphore, const timespec& deadline) {
  while (::sem_clockwait(&semaphore, CLOCK_MONOTONIC, &deadline) != 0) {
    if (errno != EINTR) return false;
  }
  return true;
}

}  // namespace

FileMirror::FileMirror() {
  ::sem_init(&wake_, 0, 0);
  ::sem_init(&done_, 0, 0);
}

FileMirror::~FileMirror() {
  if (thread_.joinable()) {
    is_stopping_ = true;
    ::sem_post(&wake_);
    thread_.join();
    write_now();
  }
  ::sem_destroy(&wake_);
  ::sem_destroy(&done_);
}

base::Result<std::span<std::byte>> FileMirror::add(int directory, const char* path, std::size_t size) {
  ASSERT(!thread_.joinable());
  ASSERT(size % kWordBytes == 0);
  Descriptor file(::openat(directory, path, O_RDWR | O_CREAT | O_CLOEXEC, kFileMode));
  if (!file.is_open()) return base::fail(base::Code::io, "cannot open " + std::string(path) + ": " + reason_text(errno));

  // With this flag a new file on Btrfs can be overwritten on a full disk. Other file systems refuse it.
  if (int flags = 0; ::ioctl(file.get(), FS_IOC_GETFLAGS, &flags) == 0) {
    flags |= FS_NOCOW_FL;
    ::ioctl(file.get(), FS_IOC_SETFLAGS, &flags);
  }

  // start() replaces a file that cannot be read.
  std::vector<std::uint64_t> words(size / kWordBytes);
  if (::pread(file.get(), words.data(), size, 0) < 0) std::fill(words.begin(), words.end(), 0);
  blocks_.push_back({std::move(file), words, words, {0, words.size()}});
  return std::as_writable_bytes(std::span(blocks_.back().words));
}

void FileMirror::start() {
  ASSERT(!thread_.joinable());
  for (Block& block : blocks_) write_changes(block);
  thread_ = start_thread("notes", [this] { run(); });
}

FileMirror::WordRange FileMirror::WordRange::with(WordRange other) const {
  if (is_empty() || other.is_empty()) return is_empty() ? other : *this;
  return {std::min(first, other.first), std::max(end, other.end)};
}

// Brings `copy` up to date. The owner may be storing meanwhile, and takes no lock: a word that is read too early is found in the next pass.
__attribute__((no_sanitize("thread"))) FileMirror::WordRange FileMirror::copy_changes(const volatile std::uint64_t* words,
                                                                                      std::span<std::uint64_t> copy) {
  WordRange changed;
  for (std::size_t i = 0; i < copy.size(); ++i) {
    const std::uint64_t word = words[i];
    if (std::exchange(copy[i], word) != word) changed = changed.with({i, i + 1});
  }
  return changed;
}

// The kernel copies from the block itself, and not from `compared`. So if a signal handler and the thread write together, the later one
// has the later content. ThreadSanitizer would take the wrapper pwrite() for a racing read.
bool FileMirror::write_words(const Block& block, WordRange range) {
  const std::size_t size = (range.end - range.first) * kWordBytes;
  return std::cmp_equal(::syscall(SYS_pwrite64, block.file.get(), block.words.data() + range.first, size, range.first * kWordBytes), size);
}

// The kernel copies some moments after the comparison, and may catch a word that then changes back. So each pass also repeats the words
// that had changed in the pass before it. Returns whether the file has taken a write.
bool FileMirror::write_changes(Block& block) {
  const WordRange changed = copy_changes(block.words.data(), block.compared);
  const WordRange due = changed.with(block.unsettled);
  if (due.is_empty()) return false;
  const bool is_written = write_words(block, due);
  block.unsettled = is_written ? changed : due;
  return is_written;
}

void FileMirror::write_now() const {
  for (const Block& block : blocks_) write_words(block, {0, block.words.size()});
}

bool FileMirror::write_within(base::Duration timeout) {
  if (served_count_ < timed_out_) return false;
  const std::uint64_t request = ++requested_count_;
  ::sem_post(&wake_);
  const timespec deadline = deadline_after(timeout);
  while (served_count_ < request && wait_until(done_, deadline)) {
  }
  if (served_count_ >= request) return true;
  timed_out_ = request;
  return false;
}

void FileMirror::run() {
  constexpr std::int64_t kPassesUntilIdle = std::chrono::seconds(1) / kPeriod;
  std::int64_t quiet_count = 0;
  while (!is_stopping_) {
    const bool is_woken = wait_until(wake_, deadline_after(is_idle_ ? kIdlePeriod : kPeriod));
    const std::uint64_t requested = requested_count_;
    bool has_changed = false;
    for (Block& block : blocks_) has_changed = write_changes(block) || has_changed;
    for (std::uint64_t served = served_count_.exchange(requested); served < requested; ++served) ::sem_post(&done_);

    quiet_count = is_woken || has_changed ? 0 : quiet_count + 1;
    is_idle_ = quiet_count >= kPassesUntilIdle;
  }
}

}  // namespace io::real
