// core/etcd/auth/password_queue.h: threads that make and check passwords.
//
// bcrypt takes a core for 50 ms and more, on purpose. So it has threads of its own: neither the store nor a large transaction waits behind it.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>

#include "core/etcd/state/off_loop.h"
#include "io/completion.h"
#include "io/workers.h"

namespace etcd {

class PasswordQueue {
 public:
  // They outlive this. A thread is opened when there is first something to do for it, so that members without users have none.
  explicit PasswordQueue(io::Workers& workers, unsigned bcrypt_cost = 10);

  // Errands begin in the order in which they come, and are freed on the loop. False: so many wait that the answer would come too late for
  // whoever asked, and nothing is done.
  bool run(std::unique_ptr<WorkerTask> task);

  bool is_busy() const { return task_count_ > 0; }
  // Completes when it is busy no more. Requires: it is.
  void wait(io::Completion& done) { waiting_for_end_ = &done; }

 private:
  // A thread, and what it works at.
  class Lane final : private io::Job {
   public:
    Lane(PasswordQueue& queue, std::string_view name) : queue_(queue), name_(name) {}
    bool is_free() const { return task_ == nullptr; }
    void start(std::unique_ptr<WorkerTask> task);

   private:
    void run() override { task_->run(); }
    void finished() override { queue_.finish(*this, std::move(task_)); }

    PasswordQueue& queue_;
    const std::string_view name_;
    std::unique_ptr<WorkerTask> task_;
    std::unique_ptr<io::WorkQueue> thread_;
  };

  void finish(Lane& lane, std::unique_ptr<WorkerTask> task);

  io::Workers& workers_;
  const std::size_t tasks_max_;
  std::size_t task_count_ = 0;  // that are not finished
  std::deque<std::unique_ptr<WorkerTask>> waiting_;
  std::array<Lane, 2> lanes_;
  io::Completion* waiting_for_end_ = nullptr;
};

}  // namespace etcd
