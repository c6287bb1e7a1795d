// core/archive/writer_queue.h: makes the calls of a Writer in jobs, one after another.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

#include "core/archive/writer.h"
#include "io/world.h"

namespace archive::inline lockstep_internal {

class WriterQueue {
 public:
  using Work = std::function<base::Status(Writer&)>;

  // After an error the writer is closed, and all work that is queued by then is dropped. Requires when destroyed: is_idle(), or the
  // world is dead.
  WriterQueue(const io::World& world, const WriterOptions& options, std::function<void(const base::Error&)> on_error)
      : clock_(world.clock), writer_(world.disk, options), on_error_(std::move(on_error)), queue_(world.workers.open_queue("archive")) {}

  // `then` follows on a later turn, unless the work fails or is dropped.
  void submit(Work work, std::function<void()> then = {});
  // These report the writer's state after the last work that has ended.
  const Position& position() const { return position_; }
  bool is_open() const { return is_open_; }
  bool is_idle() const { return tasks_.empty(); }

 private:
  struct Task {
    Work work;
    std::function<void()> then;
  };
  struct Job final : io::Job {
    explicit Job(WriterQueue& its_queue) : queue(its_queue) {}
    void run() override { status = work(queue.writer_); }
    void finished() override { queue.on_finished(); }

    WriterQueue& queue;
    Work work;
    base::Status status;
  };

  void begin_next();
  void on_finished();

  io::Clock& clock_;
  Writer writer_;  // the running job's
  const std::function<void(const base::Error&)> on_error_;
  std::deque<Task> tasks_;  // the first one is running
  Job job_{*this};
  Position position_;
  bool is_open_ = false;
  const std::unique_ptr<io::WorkQueue> queue_;  // destroyed first
};

}  // namespace archive
