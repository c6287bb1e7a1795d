#include "apps/lib/flight/recording_writer.h"

#include <chrono>
#include <thread>
#include <utility>

namespace flight::inline lockstep_internal {

namespace {

constexpr auto kGatheringTime = std::chrono::milliseconds(10);  // what `kill -9` loses
constexpr auto kSpaceCheckInterval = std::chrono::milliseconds(250);
constexpr std::size_t kSpareBlocksMax = 8;

// The thread that crashed may hold the lock itself, or the writer may be stuck in disk I/O.
bool lock_soon(std::mutex& mutex) {
  for (int attempt = 0; attempt < 2000; ++attempt) {
    if (mutex.try_lock()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return false;
}

}  // namespace

RecordingWriter::RecordingWriter(Descriptor tape, Descriptor end, Options options)
    : options_(std::move(options)), input_log_(std::move(tape)), end_file_(std::move(end)) {
  write_end(end_file_.get(), EndKind::none, "");  // allocates the file's space before the disk can fill up
  thread_ = io::real::start_thread("flight recorder", [this] { run(); });
}

RecordingWriter::~RecordingWriter() {
  {
    const std::lock_guard lock(mutex_);
    is_closing_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

bool RecordingWriter::append(const io::recording::Chunk& chunk) {
  const ChunkHead head(chunk);
  const std::lock_guard lock(mutex_);
  taken_bytes_ += head.bytes().size() + chunk.records.size();
  if (taken_bytes_ > options_.bytes_max) end_locked({EndKind::cut, "the recording reached the limit set by --flight-recorder-bytes"});
  if (waiting_.size() * kBlockBytesMax > options_.unwritten_bytes_max) end_locked({EndKind::cut, "the recording's disk is too slow"});
  if (has_ended()) return false;
  free_bytes_.store(options_.bytes_max - taken_bytes_, std::memory_order_relaxed);
  add(head.bytes());
  add(chunk.records);
  if (std::exchange(is_asleep_, false)) wake_.notify_one();
  return true;
}

inline void RecordingWriter::add(std::string_view bytes) {
  while (!bytes.empty()) {
    if (waiting_.empty() || waiting_.back().size() == kBlockBytesMax) {
      if (spare_.empty()) spare_.emplace_back().reserve(kBlockBytesMax);
      waiting_.push_back(std::move(spare_.back()));
      spare_.pop_back();
      taken_bytes_ += kBlockHeadBytes;
    }
    const std::string_view part = bytes.substr(0, kBlockBytesMax - waiting_.back().size());
    waiting_.back() += part;
    bytes.remove_prefix(part.size());
  }
}

void RecordingWriter::end(End how) {
  const std::lock_guard lock(mutex_);
  end_locked(std::move(how));
}

void RecordingWriter::end_locked(End how) {
  if (end_.kind == EndKind::discarded || (has_ended() && how.kind != EndKind::discarded)) return;
  end_ = std::move(how);
  has_ended_ = true;
}

End RecordingWriter::ending() {
  const std::lock_guard lock(mutex_);
  return end_;
}

std::uint64_t RecordingWriter::free_bytes() const { return has_ended() ? 0 : free_bytes_.load(std::memory_order_relaxed); }

void RecordingWriter::run() {
  auto looked_at = std::chrono::steady_clock::time_point();
  std::uint64_t announced_free = options_.bytes_max;
  for (bool is_running = true; is_running;) {
    is_running = wait_for_work();
    // Outside the file's lock, which a crashing thread needs.
    const std::uint64_t free_before = std::exchange(announced_free, free_bytes_.load(std::memory_order_relaxed));
    options_.before_write(free_before - announced_free);
    if (const auto now = std::chrono::steady_clock::now(); now - looked_at >= kSpaceCheckInterval) {
      looked_at = now;
      if (free_bytes_at(options_.directory) < options_.free_bytes_min) end({EndKind::discarded, "its disk is nearly full"});
    }
    write_some();
  }
}

// Returns false when the writer is closing. Under load the thread wakes on its own timer, so append() need not notify it.
bool RecordingWriter::wait_for_work() {
  std::unique_lock lock(mutex_);
  wake_.wait_for(lock, kGatheringTime, [this] { return is_closing_; });
  is_asleep_ = waiting_.empty();
  wake_.wait_for(lock, kSpaceCheckInterval, [this] { return is_closing_ || !is_asleep_; });
  return !is_closing_;
}

void RecordingWriter::write_some() {
  const std::lock_guard file_lock(file_mutex_);
  std::unique_lock lock(mutex_);
  std::vector<std::string> blocks = std::exchange(waiting_, {});
  End how = end_;  // read together with the blocks, so that the end is written after all of them
  lock.unlock();
  for (const std::string& block : blocks) {
    if (is_broken_ || how.kind == EndKind::discarded || input_log_.write(block)) continue;
    is_broken_ = true;
    how = {EndKind::cut, system_failure("write the recording").error().detail};
    end(how);
  }
  if (how.kind != written_end_ && (written_end_ == EndKind::none || how.kind == EndKind::discarded)) {
    written_end_ = how.kind;
    write_end(end_file_.get(), how.kind, how.text);
    if (how.kind == EndKind::discarded) options_.on_discarded();
  }
  blocks.resize(std::min(blocks.size(), kSpareBlocksMax));
  lock.lock();
  for (std::string& block : blocks) {
    block.clear();
    if (spare_.size() < kSpareBlocksMax) spare_.push_back(std::move(block));
  }
  lock.unlock();
}

void RecordingWriter::write_after_crash(const io::recording::Chunk& last, EndKind kind, std::string_view text) {
  if (!lock_soon(file_mutex_) || !lock_soon(mutex_) || written_end_ != EndKind::none) return;
  bool is_whole = true;
  for (const std::string& block : waiting_) is_whole = is_whole && input_log_.write(block);
  if (has_ended()) {
    write_end(end_file_.get(), end_.kind, end_.text);
    return;
  }
  if (is_whole && input_log_.write(ChunkHead(last).bytes())) input_log_.write(last.records);
  write_end(end_file_.get(), kind, text);
}

}  // namespace flight
