#include "apps/lib/flight/fatal_signals.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>

#include "core/base/failed_assertion.h"
#include "io/real/signals.h"

// Null unless the program has a sanitizer, whose own signal handlers end the process.
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
extern "C" [[gnu::weak]] void __sanitizer_set_death_callback(void (*callback)());

namespace flight::inline lockstep_internal {

namespace {

constexpr unsigned kCrashHandlerSeconds = 10;

struct FatalSignal {
  int number;
  std::string_view name;
  struct sigaction before{};
};
FatalSignal fatal_signals[] = {{SIGABRT, "SIGABRT"}, {SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"}, {SIGFPE, "SIGFPE"},
                               {SIGILL, "SIGILL"},   {SIGTRAP, "SIGTRAP"}, {SIGSYS, "SIGSYS"}};
std::atomic<FatalSignals*> innermost_signals = nullptr;
const void* fatal_signal_frame = nullptr;

std::atomic<pid_t> reporting_process = 0;  // 0: any

bool is_ignored_child() { return reporting_process != 0 && reporting_process != ::getpid(); }

// Returns whether the thread may go on. A handler gives up by restoring an older action, so that the signal comes again.
bool pass_to_earlier_handler(FatalSignal& signal, siginfo_t* info, void* context) {
  struct sigaction current{};
  ::sigaction(signal.number, nullptr, &current);
  if (!io::real::call_signal_handler(signal.before, signal.number, info, context)) return false;

  struct sigaction restored{};
  ::sigaction(signal.number, &current, &restored);
  if (restored.sa_sigaction != current.sa_sigaction) signal.before = restored;
  if (io::real::has_signal_handler(signal.before)) return true;

  // It may have raised the signal again, which must not interrupt the listeners.
  sigset_t only;
  ::sigemptyset(&only);
  ::sigaddset(&only, signal.number);
  constexpr timespec kNoWait{};
  ::sigtimedwait(&only, nullptr, &kNoWait);
  return false;
}

// A trap does not come again when its handler returns, and PID 1 ignores a signal that it raises.
[[noreturn]] void end_by_fatal_signal(int number) {
  std::signal(number, SIG_DFL);
  sigset_t only;
  ::sigemptyset(&only);
  ::sigaddset(&only, number);
  ::pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
  static_cast<void>(::raise(number));
  ::_exit(128 + number);
}

}  // namespace

const void* FatalSignals::signal_frame() { return fatal_signal_frame; }

void FatalSignals::notify(std::string_view text, bool is_from_outside) const {
  if (outer_ != nullptr) outer_->notify(text, is_from_outside);
  listener_.on_crash(text, is_from_outside);
}

void FatalSignals::report(std::string_view text, bool is_from_outside, const void* frame) {
  if (is_ignored_child()) return;
  const FatalSignals* const signals = innermost_signals.exchange(nullptr);
  if (signals == nullptr) {
    ::sleep(kCrashHandlerSeconds);  // another thread has crashed first, and will end the process
    return;
  }
  fatal_signal_frame = frame;
  ::alarm(kCrashHandlerSeconds);
  signals->notify(text, is_from_outside);
  ::alarm(0);  // a core dump may take longer
}

void FatalSignals::on_signal(int number, siginfo_t* info, void* context) {
  const int saved_errno = errno;
  const auto is_it = [number](const FatalSignal& one) { return one.number == number; };
  FatalSignal& signal = *std::find_if(std::begin(fatal_signals), std::end(fatal_signals), is_it);
  const bool is_from_outside = info != nullptr && info->si_code <= 0 && info->si_pid != ::getpid();

  // A supervisor's abort always ends the process, and nothing that an earlier handler then does is a crash.
  if (is_from_outside && number == SIGABRT) {
    report(signal.name, true, __builtin_return_address(0));
    pass_to_earlier_handler(signal, info, context);
    end_by_fatal_signal(number);
  }

  if (io::real::has_signal_handler(signal.before) && !is_from_outside && !is_ignored_child()) {
    for (const FatalSignals* one = innermost_signals; one != nullptr; one = one->outer_) {
      one->listener_.on_possible_crash(signal.name, __builtin_return_address(0));
    }
  }
  const std::string_view assertion = base::failed_assertion();
  if (pass_to_earlier_handler(signal, info, context) && assertion.empty()) {
    errno = saved_errno;
    return;
  }
  report(assertion.empty() ? signal.name : assertion, is_from_outside, __builtin_return_address(0));
  end_by_fatal_signal(number);
}

void FatalSignals::ignore_children() { reporting_process = ::getpid(); }

void FatalSignals::crash(std::string_view text) {
  if (is_ignored_child()) return;
  report(text, false, __builtin_return_address(0));
  end_by_fatal_signal(SIGABRT);
}

FatalSignals::FatalSignals(CrashListener& listener) : listener_(listener), outer_(innermost_signals.exchange(this)) {
  if (outer_ != nullptr) return;
  stack_.emplace();
  struct sigaction action{};
  action.sa_sigaction = on_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART;
  for (FatalSignal& one : fatal_signals) ::sigaction(one.number, &action, &one.before);

  if (__sanitizer_set_death_callback == nullptr) return;
  __sanitizer_set_death_callback([] {
    if (innermost_signals != nullptr) report("a sanitizer has found an error", false, nullptr);
  });
}

FatalSignals::~FatalSignals() {
  innermost_signals = outer_;
  if (outer_ != nullptr) return;
  for (const FatalSignal& one : fatal_signals) ::sigaction(one.number, &one.before, nullptr);
}

SignalStack::SignalStack() {
  const stack_t stack{.ss_sp = bytes_->data(), .ss_flags = 0, .ss_size = bytes_->size()};
  ::sigaltstack(&stack, &before_);
}

SignalStack::~SignalStack() { ::sigaltstack(&before_, nullptr); }

}  // namespace flight
