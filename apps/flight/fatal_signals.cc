#include "apps/flight/fatal_signals.h"

#include <unistd.h>

#include <atomic>

#include "core/base/assert.h"
#include "core/base/failed_assertion.h"

namespace flight {

namespace {

constexpr unsigned kCrashHandlerSeconds = 10;
constexpr std::size_t kSignalStackBytes = 256U << 10U;

struct FatalSignal {
  int number;
  std::string_view name;
  struct sigaction before {};
};
FatalSignal fatal_signals[] = {{SIGABRT, "SIGABRT"}, {SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"}, {SIGFPE, "SIGFPE"}, {SIGILL, "SIGILL"}};
std::atomic<CrashListener*> crash_listener = nullptr;

void restore_handlers() {
  for (const FatalSignal& one : fatal_signals) ::sigaction(one.number, &one.before, nullptr);
}

void on_fatal_signal(int number, siginfo_t* info, void* /*context*/) {
  const bool is_sent = info->si_code <= 0;
  if (CrashListener* const listener = crash_listener.exchange(nullptr)) {
    ::alarm(kCrashHandlerSeconds);
    std::string_view text = base::failed_assertion();
    for (const FatalSignal& one : fatal_signals) {
      if (one.number == number && text.empty()) text = one.name;
    }
    listener->on_crash(text, is_sent && info->si_pid != ::getpid());
    ::alarm(0);  // a core dump may take longer
  } else {
    ::sleep(kCrashHandlerSeconds);  // another thread has crashed first, and will end the process
  }
  restore_handlers();
  if (is_sent) static_cast<void>(::raise(number));  // a real fault recurs when the handler returns
}

}  // namespace

FatalSignals::FatalSignals(CrashListener& listener) : stack_(kSignalStackBytes) {
  const CrashListener* const other = crash_listener.exchange(&listener);
  ASSERT(other == nullptr);
  const stack_t stack{.ss_sp = stack_.data(), .ss_flags = 0, .ss_size = stack_.size()};
  ::sigaltstack(&stack, &stack_before_);
  struct sigaction action {};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (FatalSignal& one : fatal_signals) ::sigaction(one.number, &action, &one.before);
}

FatalSignals::~FatalSignals() {
  restore_handlers();
  ::sigaltstack(&stack_before_, nullptr);
  crash_listener = nullptr;
}

}  // namespace flight
