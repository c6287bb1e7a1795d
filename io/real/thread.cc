#include "io/real/thread.h"

#include <cerrno>
#include <chrono>
#include <csignal>
#include <memory>
#include <string>
#include <thread>

#include "core/base/assert.h"
#include "io/real/shortage.h"

namespace io::real::inline lockstep_internal {

namespace {

using Body = std::function<void()>;

void* run(void* body) {
  const std::unique_ptr<Body> owned(static_cast<Body*>(body));
  (*owned)();
  return nullptr;
}

}  // namespace

Thread& Thread::operator=(Thread&& other) noexcept {
  ASSERT(!joinable());
  handle_ = std::exchange(other.handle_, std::nullopt);
  return *this;
}

Thread::~Thread() { ASSERT(!joinable()); }

void Thread::join() {
  ASSERT(joinable());
  ASSERT(pthread_join(*std::exchange(handle_, std::nullopt), nullptr) == 0);
}

void Thread::detach() {
  ASSERT(joinable());
  ASSERT(pthread_detach(*std::exchange(handle_, std::nullopt)) == 0);
}

std::optional<Thread> try_start_thread(std::string_view name, std::function<void()> body) {
  auto owned = std::make_unique<Body>(std::move(body));
  // A thread inherits the mask of the one that starts it, so there is no instant at which a signal could hit it.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  sigdelset(&all, SIGPROF);  // which the profiler sends to each thread (cpu_profiler.h)
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}) sigdelset(&all, fault);  // blocked, they end the process past any handler
  sigdelset(&all, SIGABRT);  // likewise, because abort() does not unblock it for its handler since glibc 2.41
  ASSERT(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
  pthread_t handle{};
  const int failed = pthread_create(&handle, nullptr, run, owned.get());
  ASSERT(pthread_sigmask(SIG_SETMASK, &before, nullptr) == 0);
  if (failed != 0) return std::nullopt;
  static_cast<void>(owned.release());  // the thread's

  constexpr std::size_t kNameBytesMax = 15;
  pthread_setname_np(handle, std::string(name.substr(0, kNameBytesMax)).c_str());
  return Thread(handle);
}

Thread start_thread(std::string_view name, const std::function<void()>& body) {
  constexpr int kAttempts = 10;
  constexpr auto kPause = std::chrono::milliseconds(50);
  for (int attempt = 1;; ++attempt) {
    if (std::optional<Thread> thread = try_start_thread(name, body)) return std::move(*thread);
    if (attempt < kAttempts) std::this_thread::sleep_for(kPause);
    else on_shortage("thread for \"" + std::string(name) + "\"", EAGAIN);
  }
}

}  // namespace io::real
