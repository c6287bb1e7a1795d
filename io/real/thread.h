// io/real/thread.h: a helper thread that no signal reaches, but the profiler's.
#pragma once

#include <pthread.h>

#include <functional>
#include <optional>
#include <string_view>
#include <utility>

namespace io::real::inline lockstep_internal {

// Requires when destroyed: join() was called, or detach(), or it has no thread.
class Thread {
 public:
  Thread() = default;
  explicit Thread(pthread_t handle) : handle_(handle) {}
  Thread(Thread&& other) noexcept : handle_(std::exchange(other.handle_, std::nullopt)) {}
  Thread& operator=(Thread&& other) noexcept;
  Thread(const Thread&) = delete;
  Thread& operator=(const Thread&) = delete;
  ~Thread();

  bool joinable() const { return handle_.has_value(); }
  void join();
  void detach();

 private:
  std::optional<pthread_t> handle_;
};

// Signals are the loop's business (signals.h): every helper thread starts with them blocked, but for SIGPROF and its own faults. The
// kernel shows the first 15 bytes of `name`. Nothing when the system has no thread to give.
std::optional<Thread> try_start_thread(std::string_view name, std::function<void()> body);

// For what a process cannot do without: tries again for a moment, and then ends the process (shortage.h).
Thread start_thread(std::string_view name, const std::function<void()>& body);

}  // namespace io::real
