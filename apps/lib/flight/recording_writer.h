// apps/lib/flight/recording_writer.h: receives chunks from the member's threads, and writes them to the input log on a dedicated thread.
//
// The member never waits for the recording's disk, and the input log is never synced. Recording stops before it can harm the member: at the
// size limit, when the writer falls behind, and when the disk is nearly full.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/flight/blocks.h"
#include "apps/lib/flight/recording.h"
#include "io/real/thread.h"
#include "io/recording/medium.h"

namespace flight::inline lockstep_internal {

// The recorder leaves this much disk space for the member.
inline constexpr std::uint64_t kFreeBytesMin = 256U << 20U;

class RecordingWriter final : public io::recording::Sink {
 public:
  struct Options {
    std::string directory;  // the directory that holds the recording
    std::uint64_t bytes_max = 0;
    std::function<void()> on_discarded;  // called on the writer's thread to delete the rest of the recording
    std::uint64_t unwritten_bytes_max = 64U << 20U;
    std::uint64_t free_bytes_min = kFreeBytesMin;
    std::function<void(std::uint64_t bytes)> before_write = [](std::uint64_t /*bytes*/) {};  // on the writer's thread, also when idle
  };
  RecordingWriter(Descriptor tape, Descriptor end, Options options);
  // Waits until everything is written.
  ~RecordingWriter();

  bool append(const io::recording::Chunk& chunk) override;
  void give_up(std::string_view why) override { end({EndKind::cut, std::string(why)}); }
  void enter_section() override { section_mutex_.lock(); }
  void leave_section() override { section_mutex_.unlock(); }

  // Thread-safe. Only the first end() has an effect, except that a recording can still be discarded afterwards.
  void end(End how);
  bool has_ended() const { return has_ended_.load(std::memory_order_relaxed); }
  End ending();
  std::uint64_t free_bytes() const;  // bytes left until the limit; 0 after the recording has ended

  // The handler of a fatal signal calls this to write all pending blocks, and then `last`. Nothing can be appended afterwards.
  void write_after_crash(const io::recording::Chunk& last, EndKind kind, std::string_view text);

 private:
  void add(std::string_view bytes);
  void end_locked(End how);
  void run();
  bool wait_for_work();
  void write_some();

  const Options options_;
  std::mutex section_mutex_;

  std::mutex file_mutex_;  // taken before mutex_
  BlockWriter input_log_;
  const Descriptor end_file_;
  bool is_broken_ = false;
  EndKind written_end_ = EndKind::none;

  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<std::string> waiting_;  // blocks
  std::vector<std::string> spare_;
  std::uint64_t taken_bytes_ = 0;
  std::atomic<std::uint64_t> free_bytes_ = options_.bytes_max;
  bool is_asleep_ = false;  // the thread sleeps until a chunk arrives
  bool is_closing_ = false;
  End end_;
  std::atomic<bool> has_ended_ = false;

  io::real::Thread thread_;
};

}  // namespace flight
