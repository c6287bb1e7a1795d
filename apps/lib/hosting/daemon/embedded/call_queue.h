// apps/lib/hosting/daemon/embedded/call_queue.h: carries work from the program's threads to the member's loop, and limits the open calls.
//
//   open -> refusing -> closed      It refuses new calls when the member begins to stop, and all tasks when the loop has ended.
//
// Invariant: each task that post() has accepted runs exactly once. The queue outlasts a restart of the member.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <vector>

#include "io/real/descriptor.h"
#include "lockstep/result.h"

namespace hosting::inline lockstep_internal {

class LoopCalls;

lockstep::Error member_stopped();

class CallQueue final : public std::enable_shared_from_this<CallQueue> {
 public:
  // It runs on the loop's thread. `calls` is null if the member has stopped.
  using Task = std::function<void(LoopCalls* calls)>;

  // One open call counts against the limits while this exists.
  class Permit {
   public:
    Permit() = default;
    Permit(std::shared_ptr<CallQueue> queue, std::size_t bytes) : queue_(std::move(queue)), bytes_(bytes) {}
    Permit(Permit&& other) noexcept = default;
    Permit& operator=(Permit&& other) = delete;
    ~Permit() { release(); }
    void release();

   private:
    std::shared_ptr<CallQueue> queue_;  // null: released
    std::size_t bytes_ = 0;
  };

  // `event` is an eventfd.
  CallQueue(io::real::Descriptor event, std::size_t calls_max, std::size_t bytes_max)
      : event_(std::move(event)), calls_max_(calls_max), bytes_max_(bytes_max) {}

  // --- for any thread ---
  lockstep::Result<Permit> admit(std::size_t request_bytes);
  // Returns false, and drops the task, if the queue is closed.
  bool post(Task task);
  // Also wakes the loop.
  void refuse_calls();
  bool is_refusing() const { return is_refusing_; }

  // --- for the loop's thread ---
  // It becomes readable again for each batch of tasks, and is never read. So watch its edges.
  int descriptor() const { return event_.get(); }
  // The tasks that have not run, oldest first. The caller removes those that it runs.
  std::deque<Task>& take();
  // Runs the remaining tasks without a member, and closes the descriptor.
  void close();

 private:
  std::shared_mutex event_mutex_;  // only close() takes it exclusively
  io::real::Descriptor event_;     // closed: so is the queue
  std::mutex posted_mutex_;
  std::vector<Task> posted_;
  std::deque<Task> taken_;

  const std::size_t calls_max_;
  const std::size_t bytes_max_;
  std::atomic<std::size_t> call_count_ = 0;
  std::atomic<std::size_t> byte_count_ = 0;
  std::atomic<bool> is_refusing_ = false;
};

}  // namespace hosting
