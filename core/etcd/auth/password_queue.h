// core/etcd/auth/password_queue.h: worker threads that hash and check passwords.
//
// bcrypt takes 50 ms or more of CPU time by design. It has its own threads so that it delays neither the store nor large transactions.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>

#include "core/node/state/off_loop.h"
#include "io/completion.h"
#include "io/workers.h"

namespace etcd::inline lockstep_internal {

class PasswordQueue {
 public:
  // `workers` must outlive the queue. Threads start on first use, so a member without users has none.
  explicit PasswordQueue(io::Workers& workers, unsigned bcrypt_cost = 10, std::size_t tasks_max = SIZE_MAX);

  // Tasks start in FIFO order, and are freed on the event loop. Returns false, and drops the task, if the queue is so long that the client
  // would time out.
  bool run(std::unique_ptr<node::WorkerTask> task);

  bool is_busy() const { return task_count_ > 0; }
  // Completes `done` when the queue is idle. Requires: is_busy().
  void wait(io::Completion& done) { waiting_for_end_ = &done; }

 private:
  // A thread and its current task.
  class Lane final : private io::Job {
   public:
    Lane(PasswordQueue& queue, std::string_view name) : queue_(queue), name_(name) {}
    bool is_free() const { return task_ == nullptr; }
    void start(std::unique_ptr<node::WorkerTask> task);

   private:
    void run() override { task_->run(); }
    void finished() override { queue_.finish(*this, std::move(task_)); }

    PasswordQueue& queue_;
    const std::string_view name_;
    std::unique_ptr<node::WorkerTask> task_;
    std::unique_ptr<io::WorkQueue> thread_;
  };

  void finish(Lane& lane, std::unique_ptr<node::WorkerTask> task);

  io::Workers& workers_;
  const std::size_t tasks_max_;
  std::size_t task_count_ = 0;  // queued or running
  std::deque<std::unique_ptr<node::WorkerTask>> waiting_;
  std::array<Lane, 2> lanes_;
  io::Completion* waiting_for_end_ = nullptr;
};

}  // namespace etcd
