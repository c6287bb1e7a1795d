#include "io/real/signals.h"

#include <sys/epoll.h>
#include <sys/signalfd.h>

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

}  // namespace

void ignore_io_signals() {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
}

StopSignals::StopSignals(RealLoop& loop, SignalHandler& handler, std::initializer_list<int> others)
    : loop_(loop), handler_(handler), set_(stop_signals(others)), id_(loop.enroll(*this)) {
  ASSERT(pthread_sigmask(SIG_BLOCK, &set_, nullptr) == 0);
  descriptor_ = Descriptor(::signalfd(-1, &set_, SFD_NONBLOCK | SFD_CLOEXEC));
  ASSERT(descriptor_.is_open());
  loop_.watch(id_, descriptor_.get(), EPOLLIN);
}

StopSignals::~StopSignals() {
  loop_.retire(id_);
  ASSERT(pthread_sigmask(SIG_UNBLOCK, &set_, nullptr) == 0);
}

void StopSignals::on_ready(std::uint32_t /*events*/) {
  signalfd_siginfo info{};
  // One per turn: the descriptor stays readable while there are more, and the handler may have destroyed us.
  if (::read(descriptor_.get(), &info, sizeof info) != sizeof info) return;
  const int signal = static_cast<int>(info.ssi_signo);
  signal == SIGTERM || signal == SIGINT ? handler_.on_stop_signal(signal) : handler_.on_other_signal(signal);
}

}  // namespace io::real
