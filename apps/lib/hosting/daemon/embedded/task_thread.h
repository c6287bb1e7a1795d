// apps/lib/hosting/daemon/embedded/task_thread.h: a thread that runs functions one at a time, in the order in which they were posted.
#pragma once

#include <csignal>
#include <functional>
#include <memory>
#include <string_view>

#include "io/real/thread.h"

namespace hosting::inline lockstep_internal {

class TaskThread {
 public:
  using Task = std::function<void()>;

  // The thread has this signal mask. Returns null if the system has no thread to give.
  static std::unique_ptr<TaskThread> start(std::string_view name, const sigset_t& mask);
  TaskThread(const TaskThread&) = delete;
  TaskThread& operator=(const TaskThread&) = delete;
  // Calls finish(). A task may destroy its own thread, which still runs the remaining tasks.
  ~TaskThread();

  // Any thread may call these two before finish().
  void post(Task task) const;
  // This task runs when no other is left. Call it once.
  void post_last(Task task) const;
  // A task posts another to its own thread.
  static void post_here(Task task);
  // Returns when all tasks have run, or at once if they wait for the caller, which is then a task. Several threads may call it.
  void finish() const;

 private:
  struct Shared;
  TaskThread(std::shared_ptr<Shared> shared, io::real::Thread thread) : shared_(std::move(shared)), thread_(std::move(thread)) {}

  const std::shared_ptr<Shared> shared_;
  io::real::Thread thread_;
};

}  // namespace hosting
