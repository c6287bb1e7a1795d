// core/replica/record_jobs.h: writes a member's small durable records off the loop, in order, and repeats what has failed.
//
//   idle -> running -> idle, or the next task
//           running -> waiting -> running       The task has failed, and no later one overtakes it.
//
// Raft never waits for these records, because a member with a full disk must still take part.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string_view>

#include "core/base/result.h"
#include "core/replica/disk_watch.h"
#include "io/world.h"

namespace replica::inline lockstep_internal {

class RecordJobs final : private io::Job {
 public:
  struct Task {
    // Runs off the loop, perhaps several times.
    std::function<base::Status(io::Disk& disk)> work;
    std::function<void()> on_done = [] {};
    // Returns whether to try again. If not, the task is dropped.
    std::function<bool(const base::Error& error)> on_error = [](const base::Error& /*error*/) { return true; };
  };
  // Both texts are literals. The warning is logged once for each series of failures.
  struct Options {
    std::string_view queue;
    std::string_view warning;
    base::Duration retry_interval = std::chrono::seconds(1);
  };

  RecordJobs(const io::World& world, Options options) : world_(world), options_(options) {}
  // Requires: no job is running, or the member crashed.
  ~RecordJobs() { stop(); }

  // A leader hands over while one of these jobs hangs.
  void report_to(DiskWatch& watch) { watch.add(progress_); }
  // While other members wait for a record, a leader also hands over if its job keeps failing.
  void set_awaited(bool is_awaited) { is_awaited_ = is_awaited; }

  void submit(Task task);
  bool is_running() const { return running_ != nullptr; }
  bool is_stopped() const { return is_stopped_; }

  // Starts no further job, and calls no task's functions on the loop.
  void stop();
  // Returns false if no job is running. Otherwise `done` completes when it has finished. Requires: stop() was called.
  bool wait(io::Completion& done);

 private:
  void on_timer();
  void run() override { status_ = running_->work(world_.disk); }
  void finished() override;

  const io::World& world_;
  const Options options_;
  std::deque<Task> tasks_;
  const Task* running_ = nullptr;  // the first one, while its job runs
  base::Status status_;            // the job owns it meanwhile
  bool has_failed_ = false;        // the last job
  bool is_awaited_ = false;
  bool is_stopped_ = false;
  DiskWatch::Jobs progress_;
  io::Completion* waiting_ = nullptr;
  std::unique_ptr<io::WorkQueue> queue_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace replica
