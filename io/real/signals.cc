#include "io/real/signals.h"

#include <fcntl.h>
#include <sys/epoll.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>

#include "core/base/assert.h"

namespace io::real::inline lockstep_internal {

namespace {

sigset_t stop_signals(std::initializer_list<int> others) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  for (const int signal : others) sigaddset(&set, signal);
  return set;
}

std::atomic<pid_t> signalled_process = 0;
std::atomic<pthread_t> signalled_thread{};
std::atomic<int> signal_pipe = -1;

// Only the loop's thread writes to the pipe, so no write can race with its closing.
void forward_to_loop(int signal) {
  const int saved_errno = errno;
  if (::getpid() == signalled_process && pthread_equal(pthread_self(), signalled_thread) == 0) {
    pthread_kill(signalled_thread, signal);
  } else if (::getpid() == signalled_process && signal_pipe >= 0) {
    const auto byte = static_cast<char>(signal);
    [[maybe_unused]] const ssize_t written = ::write(signal_pipe, &byte, 1);  // a full pipe has enough signals
  } else {
    std::signal(signal, SIG_DFL);  // no loop runs here, as in the child of a fork()
    std::raise(signal);
  }
  errno = saved_errno;
}

}  // namespace

// A child process would inherit SIG_IGN, but exec() resets a handler.
void ignore_io_signals() {
  for (const int signal : {SIGPIPE, SIGXFSZ}) std::signal(signal, [](int /*signal*/) {});
}

bool has_signal_handler(const struct sigaction& action) { return action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN; }

bool call_signal_handler(const struct sigaction& action, int signal, siginfo_t* info, void* context) {
  if (!has_signal_handler(action)) return false;
  sigset_t own;
  sigset_t before;
  sigemptyset(&own);
  sigaddset(&own, signal);
  pthread_sigmask((action.sa_flags & SA_NODEFER) != 0 ? SIG_UNBLOCK : SIG_BLOCK, &own, &before);
  pthread_sigmask(SIG_BLOCK, &action.sa_mask, nullptr);
  if ((static_cast<unsigned>(action.sa_flags) & SA_RESETHAND) != 0) std::signal(signal, SIG_DFL);
  if ((action.sa_flags & SA_SIGINFO) != 0) action.sa_sigaction(signal, info, context);
  else action.sa_handler(signal);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return true;
}

StopSignals::StopSignals(RealLoop& loop, SignalHandler& handler, std::initializer_list<int> others)
    : loop_(loop), handler_(handler), set_(stop_signals(others)), id_(loop.enroll(*this)) {
  std::array<int, 2> ends{};
  ASSERT(::pipe2(ends.data(), O_NONBLOCK | O_CLOEXEC) == 0);
  descriptor_ = Descriptor(ends[0]);
  writing_end_ = Descriptor(ends[1]);
  loop_.watch(id_, descriptor_.get(), EPOLLIN);

  signalled_process = ::getpid();
  signalled_thread = pthread_self();
  earlier_pipe_ = signal_pipe.exchange(writing_end_.get());
  struct sigaction action {};
  action.sa_handler = forward_to_loop;
  action.sa_flags = SA_RESTART;
  for (int signal = 1; signal < NSIG; ++signal) {
    if (sigismember(&set_, signal) == 1) ::sigaction(signal, &action, &earlier_[signal]);
  }
  ASSERT(pthread_sigmask(SIG_UNBLOCK, &set_, nullptr) == 0);
}

StopSignals::~StopSignals() {
  loop_.retire(id_);
  ASSERT(pthread_sigmask(SIG_BLOCK, &set_, nullptr) == 0);
  signal_pipe = earlier_pipe_;
  for (char signal = 0; ::read(descriptor_.get(), &signal, 1) == 1;) std::raise(signal);
  if (keeps_blocked_) return;  // the handler goes on forwarding signals to this thread, where they stay pending

  for (const auto& [signal, action] : earlier_) ::sigaction(signal, &action, nullptr);
  ASSERT(pthread_sigmask(SIG_UNBLOCK, &set_, nullptr) == 0);
}

void StopSignals::on_ready(std::uint32_t /*events*/) {
  char signal = 0;
  // One per turn: the descriptor stays readable while there are more, and the handler may have destroyed us.
  if (::read(descriptor_.get(), &signal, 1) != 1) return;
  signal == SIGTERM || signal == SIGINT ? handler_.on_stop_signal(signal) : handler_.on_other_signal(signal);
}

}  // namespace io::real
