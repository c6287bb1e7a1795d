#include "io/real/call_threads.h"

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <list>
#include <mutex>
#include <optional>
#include <utility>

#include "io/real/thread.h"

namespace io::real::inline lockstep_internal {

class CallThreads::Shared : public std::enable_shared_from_this<Shared> {
 public:
  bool add(std::function<void()> call) {
    const std::lock_guard lock(mutex_);
    if (free_count_ == calls_.size()) {
      const auto own = threads_.emplace(threads_.end());
      std::optional<Thread> thread = try_start_thread("external call", [self = shared_from_this(), own] { self->serve(own); });
      if (!thread) {
        threads_.erase(own);
        return false;
      }
      *own = std::move(*thread);
      ++free_count_;
    }
    calls_.push_back(std::move(call));
    return true;
  }

  void wake() { unlock_and_wake(std::unique_lock(mutex_)); }

  void close() {
    std::unique_lock lock(mutex_);
    is_closed_ = true;
    has_call_.notify_all();
    has_fewer_free_.wait(lock, [this] { return free_count_ == 0; });
    for (Thread& busy : threads_) {
      if (busy.joinable()) busy.detach();
    }
    std::list<Thread> leaving = std::exchange(leaving_, {});
    lock.unlock();
    // The destructors of their thread-local objects must not run while the process exits.
    for (Thread& thread : leaving) thread.join();
  }

 private:
  void serve(std::list<Thread>::iterator own) {
    std::unique_lock lock(mutex_);
    for (; await_call(lock); lock = std::unique_lock(mutex_), ++free_count_) {
      const std::function<void()> call = std::move(calls_.front());
      calls_.pop_front();
      unlock_and_wake(std::move(lock));
      call();
    }
    if (is_closed_ && own->joinable()) return leaving_.splice(leaving_.end(), threads_, own);
    if (own->joinable()) own->detach();
    threads_.erase(own);
  }

  // Returns whether a call is queued. Either way this thread is no longer free.
  bool await_call(std::unique_lock<std::mutex>& lock) {
    constexpr std::chrono::seconds kIdleTimeMax(5);
    for (bool goes_on = true; goes_on && calls_.empty() && !is_closed_;) {
      ++sleeping_count_;
      goes_on = has_call_.wait_for(lock, kIdleTimeMax, [this] { return is_waking_ || is_closed_; });
      --sleeping_count_;
      is_waking_ = false;
    }
    --free_count_;
    if (is_closed_) has_fewer_free_.notify_all();
    return !calls_.empty();
  }

  // A free thread that is not sleeping finds the calls by itself.
  void unlock_and_wake(std::unique_lock<std::mutex> lock) {
    if (calls_.empty() || sleeping_count_ == 0 || std::exchange(is_waking_, true)) return;
    lock.unlock();
    has_call_.notify_one();
  }

  std::mutex mutex_;
  std::condition_variable has_call_;
  std::condition_variable has_fewer_free_;
  std::deque<std::function<void()>> calls_;
  std::list<Thread> threads_;
  std::list<Thread> leaving_;   // close() joins these
  std::size_t free_count_ = 0;  // of the threads that run no call
  std::size_t sleeping_count_ = 0;
  bool is_waking_ = false;  // a sleeping thread has been notified
  bool is_closed_ = false;
};

CallThreads::CallThreads() : shared_(std::make_shared<Shared>()) {}

bool CallThreads::add(std::function<void()> call) { return shared_->add(std::move(call)); }
void CallThreads::wake() { shared_->wake(); }
void CallThreads::close() { shared_->close(); }

}  // namespace io::real
