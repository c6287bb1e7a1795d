// core/etcd/state/off_loop.h: work that takes longer than a turn of the loop may, and needs nothing of the member: done by a worker, one after
// the other.
//
// Much of it is to free what had many pieces, such as the index of an old store or a transaction with a hundred thousand operations.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/completion.h"
#include "io/workers.h"

namespace etcd {

class WorkerTask {
 public:
  virtual ~WorkerTask() = default;  // by the worker
  virtual void run() = 0;           // by the worker: it touches nothing but what the errand owns
  virtual void finished() = 0;      // on the loop, on a later turn
};

class OffLoop final : private io::Job {
 public:
  // It outlives this.
  explicit OffLoop(io::Workers& workers) : workers_(workers) {}

  void run(std::unique_ptr<WorkerTask> task) {
    ++task_count_;
    add({std::move(task), nullptr});
  }
  // Whatever the last pointer to it leads to.
  void free(std::shared_ptr<void> garbage) { add({nullptr, std::move(garbage)}); }
  // The parts of an answer that nobody wants any more, however many; they are empty afterwards.
  void free(std::vector<std::string>& parts);

  bool is_busy() const { return !work_.empty(); }
  // That are not finished.
  std::size_t task_count() const { return task_count_; }
  // Completes when it is busy no more. Requires: it is.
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
  std::deque<Work> work_;  // the first one is under way
  Work* current_ = nullptr;
  std::size_t task_count_ = 0;
  io::Completion* waiting_ = nullptr;
  std::unique_ptr<io::WorkQueue> queue_;  // from the first one on, so that most members have no thread for it
};

}  // namespace etcd
