// io/real/wal_thread.h: the one thread that writes and syncs log files.
//
// What the loop asks for during a turn goes over as one vector with one wake when the turn ends, and its answers
// come back as one vector with one signal. While a sync is running the loop gathers the next batch: this is the
// whole of group commit, without a timer.
//
// A log is written where its file has room already. Where the file system wants new room for that, as those do which write copies, and has
// none, the write waits for it: it is not done yet, and nothing is lost.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/base/result.h"
#include "io/completion.h"
#include "io/disk.h"
#include "io/real/file.h"
#include "io/real/handoff.h"
#include "io/real/loop.h"
#include "io/real/thread.h"

namespace io::real::inline lockstep_internal {

class RealLogFile;

class WalThread final : private Source {
 public:
  explicit WalThread(RealLoop& loop);
  ~WalThread();
  WalThread(const WalThread&) = delete;
  WalThread& operator=(const WalThread&) = delete;

  // Waits for what the thread is doing and drops everything else: no completion is called any more, and later
  // requests have no effect. What a simulated crash does to a member's disk.
  void abandon();
  bool is_abandoned() const { return abandoned_; }

 private:
  friend class RealLogFile;
  // A write of at least one byte, or a sync.
  struct Request {
    RealLogFile* file = nullptr;
    std::uint64_t offset = 0;
    std::span<const std::byte> data;  // empty: a sync
    Completion* done = nullptr;
  };
  struct Answer {
    RealLogFile* file = nullptr;
    Completion* done = nullptr;
    base::Status status;
    bool is_sync = false;
    base::Duration took{};
  };

  void request(const Request& request);
  void on_end_of_turn();                 // the hand-off
  void on_ready(std::uint32_t events) override;  // answers
  void run();                                     // the thread

  RealLoop& loop_;
  SourceId id_;
  bool abandoned_ = false;
  std::vector<Request> gathered_;  // during this turn
  std::vector<Answer> arrived_;    // being completed
  ToThread<Request> requests_;
  ToLoop<Answer> answers_;
  Thread thread_;  // it uses what stands above
  EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

class RealLogFile final : public io::LogFile {
 public:
  RealLogFile(WalThread& thread, File file) : thread_(thread), file_(std::move(file)) {}
  ~RealLogFile() override;
  void write(std::uint64_t offset, std::span<const std::byte> data, Completion& done) override;
  void sync(Completion& done) override;
  void give_up_waiting() override { waits_for_space_ = false; }
  std::optional<Times> last_times() const override { return times_; }

 private:
  friend class WalThread;
  base::Status perform(const WalThread::Request& request);  // on the log thread
  // A write that makes nothing longer.
  bool is_within_file(const WalThread::Request& request);

  WalThread& thread_;
  std::atomic<bool> waits_for_space_ = true;
  std::size_t in_flight_ = 0;  // the loop's count
  Times times_;                // likewise
  // The log thread's, while anything is in flight.
  File file_;
  std::optional<base::Error> failure_;  // of the first request that failed: every later one fails like it
};

}  // namespace io::real
