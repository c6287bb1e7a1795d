#include "apps/flight/fatal_signals.h"

#include <unistd.h>

#include <atomic>

#include "core/base/failed_assertion.h"

namespace flight::inline lockstep_internal {

namespace {

constexpr unsigned kCrashHandlerSeconds = 10;
constexpr std::size_t kSignalStackBytes = 256U << 10U;

struct FatalSignal {
  int number;
  std::string_view name;
  struct sigaction before {};
};
FatalSignal fatal_signals[] = {{SIGABRT, "SIGABRT"}, {SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"}, {SIGFPE, "SIGFPE"}, {SIGILL, "SIGILL"}};
std::atomic<FatalSignals*> innermost_signals = nullptr;
const void* fatal_signal_frame = nullptr;

void restore_handlers() {
  for (const FatalSignal& one : fatal_signals) ::sigaction(one.number, &one.before, nullptr);
}

}  // namespace

const void* FatalSignals::signal_frame() { return fatal_signal_frame; }

void FatalSignals::notify(std::string_view text, bool is_from_outside) const {
  if (outer_ != nullptr) outer_->notify(text, is_from_outside);
  listener_.on_crash(text, is_from_outside);
}

void FatalSignals::on_signal(int number, siginfo_t* info, void* /*context*/) {
  const bool is_sent = info->si_code <= 0;
  if (const FatalSignals* const signals = innermost_signals.exchange(nullptr)) {
    fatal_signal_frame = __builtin_return_address(0);
    ::alarm(kCrashHandlerSeconds);
    std::string_view text = base::failed_assertion();
    for (const FatalSignal& one : fatal_signals) {
      if (one.number == number && text.empty()) text = one.name;
    }
    signals->notify(text, is_sent && info->si_pid != ::getpid());
    ::alarm(0);  // a core dump may take longer
  } else {
    ::sleep(kCrashHandlerSeconds);  // another thread has crashed first, and will end the process
  }
  restore_handlers();
  if (is_sent) static_cast<void>(::raise(number));  // a real fault recurs when the handler returns
}

FatalSignals::FatalSignals(CrashListener& listener) : listener_(listener), outer_(innermost_signals.exchange(this)) {
  install_handlers();
  if (outer_ != nullptr) return;
  stack_.resize(kSignalStackBytes);
  const stack_t stack{.ss_sp = stack_.data(), .ss_flags = 0, .ss_size = stack_.size()};
  ::sigaltstack(&stack, &stack_before_);
}

void FatalSignals::install_handlers() {
  struct sigaction action {};
  action.sa_sigaction = on_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (FatalSignal& one : fatal_signals) {
    struct sigaction replaced {};
    ::sigaction(one.number, &action, &replaced);
    if (replaced.sa_sigaction != on_signal) one.before = replaced;
  }
}

FatalSignals::~FatalSignals() {
  innermost_signals = outer_;
  if (outer_ != nullptr) return;
  restore_handlers();
  ::sigaltstack(&stack_before_, nullptr);
}

}  // namespace flight
