#include "apps/daemon/handlers/handler_monitor.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <ctime>

#include "core/base/assert.h"
#include "io/real/data_directory.h"
#include "io/real/log_target.h"

namespace shell::inline lockstep_internal {

namespace {

// By default it is ignored, so a late one harms nothing.
constexpr int kWatchdogSignal = SIGURG;
constexpr base::Duration kWatchdogInterval = std::chrono::milliseconds(100);
constexpr base::Duration kSlowHandlerTime = std::chrono::seconds(5);
constexpr base::Duration kReportTimeout = std::chrono::seconds(3);

std::atomic<HandlerMonitor*> the_monitor = nullptr;
// Null outside handlers, and once the thread's end has been reported.
thread_local std::atomic<const service::RunningHandler*> running_handler = nullptr;

// Returns false after the timeout.
bool wait_for(sem_t& semaphore, base::Duration timeout) {
  timespec until{};
  ::clock_gettime(CLOCK_MONOTONIC, &until);
  const std::int64_t nanoseconds = until.tv_nsec + timeout.count();
  until = {until.tv_sec + nanoseconds / 1'000'000'000, nanoseconds % 1'000'000'000};
  while (::sem_clockwait(&semaphore, CLOCK_MONOTONIC, &until) != 0) {
    if (errno != EINTR) return false;
  }
  return true;
}

}  // namespace

HandlerMonitor::HandlerMonitor(Output output, std::string advice) : output_(output), advice_(std::move(advice)) {
  const HandlerMonitor* const other = the_monitor.exchange(this);
  ASSERT(other == nullptr);
  ::sem_init(&report_filled_, 0, 0);
  ::sem_init(&report_written_, 0, 0);
  StackTrace::prepare();
}

HandlerMonitor::~HandlerMonitor() {
  is_stopping_ = true;
  ::sem_post(&report_filled_);
  if (watchdog_.joinable()) {
    watchdog_.join();
    std::signal(kWatchdogSignal, SIG_DFL);
  }
  the_monitor = nullptr;
}

void HandlerMonitor::record_in(const std::string& data_directory) {
  flight::FatalSignals::install_handlers();  // the log has installed one of its own
  if (!directory_.is_open()) directory_ = io::real::Descriptor(::open(data_directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
}

void HandlerMonitor::enter(const service::RunningHandler& handler) {
  running_handler.store(&handler, std::memory_order_release);
  if (!handler.may_block) runs_.store(runs_.load(std::memory_order_relaxed) + 1, std::memory_order_release);
}

void HandlerMonitor::leave() {
  const service::RunningHandler* const handler = running_handler.load(std::memory_order_relaxed);
  if (handler != nullptr && !handler->may_block) {
    runs_.store(runs_.load(std::memory_order_relaxed) + 1, std::memory_order_release);
  }
  running_handler.store(nullptr, std::memory_order_release);
}

// --- in signal handlers -------------------------------------------------------------------------------

void HandlerMonitor::on_crash(std::string_view text, bool is_from_outside) {
  const service::RunningHandler* const handler = running_handler.exchange(nullptr);
  if (handler == nullptr) return;
  // A supervisor may abort a process at any moment, which says nothing about the handler.
  if (!is_from_outside) write_record(*handler);
  // The signal may have interrupted the report of a slow handler, which the watchdog is still writing.
  wait_until_report_is_written();
  report_.fill(is_from_outside ? HandlerReport::Event::aborted : HandlerReport::Event::crashed, text, *handler,
               flight::FatalSignals::signal_frame());
  publish_report();
}

void HandlerMonitor::on_watchdog_signal(int /*number*/) {
  const int saved_errno = errno;
  HandlerMonitor* const monitor = the_monitor;
  const service::RunningHandler* const handler = running_handler;
  if (monitor == nullptr || handler == nullptr || monitor->interrupted_run_.exchange(0) != monitor->runs_) return;
  const HandlerReport::Event event = monitor->interruption_;
  if (event == HandlerReport::Event::timed_out) monitor->write_record(*handler);
  monitor->report_.fill(event, {}, *handler, __builtin_return_address(0));
  monitor->publish_report();
  errno = saved_errno;
  if (event != HandlerReport::Event::timed_out) return;
  running_handler = nullptr;
  std::abort();  // the record says that this handler never returns
}

// As service::write_crash_record(). If it fails, the next process runs the handler again.
void HandlerMonitor::write_record(const service::RunningHandler& handler) const {
  if (!handler.record || !directory_.is_open()) return;
  static_assert(service::kCrashesDirectory == "crashes");
  ::mkdirat(directory_.get(), "crashes", io::real::kDirectoryMode);
  const io::real::Descriptor file(
      ::openat(directory_.get(), path_of(*handler.record).data(), O_WRONLY | O_CREAT | O_CLOEXEC, io::real::kFileMode));
}

void HandlerMonitor::publish_report() {
  if (!watchdog_.joinable()) return write_report();
  is_report_pending_ = true;
  ::sem_post(&report_filled_);
  wait_until_report_is_written();
}

// The semaphore alone does not suffice: it may still count an earlier report.
void HandlerMonitor::wait_until_report_is_written() {
  while (is_report_pending_) {
    if (!wait_for(report_written_, kReportTimeout)) return;
  }
}

// --- the watchdog -------------------------------------------------------------------------------------

void HandlerMonitor::write_report() const { output_ == Output::log ? report_.log() : io::real::write_to_stderr(report_.text() + advice_); }

void HandlerMonitor::start_watchdog(base::Duration limit) {
  if (watchdog_.joinable()) return;
  struct sigaction action {};
  action.sa_handler = on_watchdog_signal;
  action.sa_flags = SA_RESTART | SA_ONSTACK;
  ::sigaction(kWatchdogSignal, &action, nullptr);
  // The new thread inherits this mask, so it takes none of the process's signals.
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  watchdog_ = std::thread([this, limit] { watch(limit); });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

// It counts its own intervals instead of reading a clock, so a pause of the whole process does not make a handler slow.
void HandlerMonitor::watch(base::Duration limit) {
  std::uint64_t run = 0;
  base::Duration run_time{};
  for (;;) {
    const bool has_report = wait_for(report_filled_, kWatchdogInterval);
    if (is_stopping_) return;
    if (has_report) {
      write_report();
      is_report_pending_ = false;
      ::sem_post(&report_written_);
      continue;
    }
    const std::uint64_t last_run = std::exchange(run, runs_.load());
    const bool is_same_run = run == last_run && run % 2 == 1;
    run_time = is_same_run ? run_time + kWatchdogInterval : base::Duration();
    if (limit > base::Duration() && run_time >= limit) interrupt(run, HandlerReport::Event::timed_out);
    else if (run_time == kSlowHandlerTime) interrupt(run, HandlerReport::Event::is_slow);
  }
}

void HandlerMonitor::interrupt(std::uint64_t run, HandlerReport::Event event) {
  interruption_ = event;
  interrupted_run_ = run;
  ::pthread_kill(loop_thread_, kWatchdogSignal);
}

}  // namespace shell
