#include "apps/lib/hosting/daemon/embedded/task_thread.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include "core/base/assert.h"

namespace hosting::inline lockstep_internal {

struct TaskThread::Shared {
  static thread_local Shared* current;
  static std::mutex waits_mutex;

  std::mutex mutex;
  std::condition_variable has_work;
  std::condition_variable has_ended;
  std::deque<Task> tasks;
  Task last;
  bool is_finishing = false;
  bool is_ended = false;
  const Shared* waits_for = nullptr;  // in finish(); `waits_mutex` guards it

  void post(Task task) {
    {
      const std::lock_guard lock(mutex);
      ASSERT(!is_ended);
      tasks.push_back(std::move(task));
    }
    has_work.notify_one();
  }

  // Returns after finish(), when no task is left.
  void run() {
    current = this;
    std::unique_lock lock(mutex);
    for (;;) {
      has_work.wait(lock, [this] { return is_finishing || last || !tasks.empty(); });
      if (tasks.empty() && !last) break;
      Task task = std::exchange(tasks.empty() ? last : tasks.front(), nullptr);
      if (!tasks.empty()) tasks.pop_front();
      lock.unlock();
      task();
      task = nullptr;  // what it owns may post
      lock.lock();
    }
    is_ended = true;
    has_ended.notify_all();
  }

  // Returns false if `other` is this thread, or waits for it. Null ends the wait.
  bool begin_waiting_for(const Shared* other) {
    const std::lock_guard lock(waits_mutex);
    for (const Shared* next = other; next != nullptr; next = next->waits_for) {
      if (next == this) return false;
    }
    waits_for = other;
    return true;
  }
};

thread_local TaskThread::Shared* TaskThread::Shared::current = nullptr;
std::mutex TaskThread::Shared::waits_mutex;

std::unique_ptr<TaskThread> TaskThread::start(std::string_view name, const sigset_t& mask) {
  auto shared = std::make_shared<Shared>();
  std::optional<io::real::Thread> thread = io::real::try_start_thread(name, [shared, mask] {
    ::pthread_sigmask(SIG_SETMASK, &mask, nullptr);
    shared->run();
  });
  if (!thread) return nullptr;
  return std::unique_ptr<TaskThread>(new TaskThread(std::move(shared), std::move(*thread)));
}

TaskThread::~TaskThread() {
  finish();
  std::unique_lock lock(shared_->mutex);
  const bool is_ended = shared_->is_ended;
  lock.unlock();
  is_ended ? thread_.join() : thread_.detach();
}

void TaskThread::post(Task task) const { shared_->post(std::move(task)); }

void TaskThread::post_last(Task task) const {
  const std::lock_guard lock(shared_->mutex);
  ASSERT(!shared_->is_ended && !shared_->last);
  shared_->last = std::move(task);
  shared_->has_work.notify_one();
}

void TaskThread::post_here(Task task) { Shared::current->post(std::move(task)); }

void TaskThread::finish() const {
  const std::shared_ptr<Shared> shared = shared_;  // a task may destroy this object meanwhile
  Shared* const caller = Shared::current;
  const bool may_wait = caller == nullptr || caller->begin_waiting_for(shared.get());
  {
    std::unique_lock lock(shared->mutex);
    shared->is_finishing = true;
    shared->has_work.notify_one();
    if (may_wait) shared->has_ended.wait(lock, [&shared] { return shared->is_ended; });
  }
  if (caller != nullptr) caller->begin_waiting_for(nullptr);
}

}  // namespace hosting
