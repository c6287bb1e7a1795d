// core/node/state/off_loop.h: a FIFO queue that runs work on a worker thread, if it is too long for one turn and needs none of the member's
// state.
//
// Much of that work is freeing large structures, such as the index of a replaced store or a transaction with 100 000 operations.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/completion.h"
#include "io/workers.h"

namespace node::inline lockstep_internal {

class WorkerTask {
 public:
  virtual ~WorkerTask() = default;  // runs on the worker
  virtual void run() = 0;           // runs on the worker, and may touch only what the task owns
  virtual void finished() = 0;      // on the loop, on a later turn
};

class OffLoop final : private io::Job {
 public:
  // `workers` must outlive it.
  explicit OffLoop(io::Workers& workers) : workers_(workers) {}

  void run(std::unique_ptr<WorkerTask> task) {
    ++task_count_;
    add({std::move(task), nullptr});
  }
  // Releases this pointer on the worker.
  void free(std::shared_ptr<void> garbage) { add({nullptr, std::move(garbage)}); }
  // Frees the parts of a discarded response, and leaves the vector empty.
  void free(std::vector<std::string>& parts);

  bool is_busy() const { return !work_.empty(); }
  // The number of queued and running tasks.
  std::size_t task_count() const { return task_count_; }
  // Completes `done` when the queue is idle. Requires: is_busy().
  void wait(io::Completion& done) { waiting_ = &done; }

 private:
  struct Work {
    std::unique_ptr<WorkerTask> task;
    std::shared_ptr<void> garbage;
  };

  void run() override;
  void finished() override;
  void add(Work work);
  void submit();

  io::Workers& workers_;
  std::deque<Work> work_;  // the first item is running
  Work* current_ = nullptr;
  std::size_t task_count_ = 0;
  io::Completion* waiting_ = nullptr;
  std::unique_ptr<io::WorkQueue> queue_;  // opened on first use, so most members have no thread for it
};

}  // namespace node
