#include "apps/lib/hosting/daemon/handlers/handler_monitor.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "core/base/assert.h"
#include "io/real/data_directory.h"
#include "io/real/log_target.h"

namespace hosting::inline lockstep_internal {

namespace {

// By default it is ignored, so a late one harms nothing.
constexpr int kWatchdogSignal = SIGURG;
constexpr base::Duration kWatchdogInterval = std::chrono::milliseconds(100);
// An interval that has lasted this long is taken for a pause of the whole process.
constexpr base::Duration kPausedInterval = 5 * kWatchdogInterval;
constexpr base::Duration kReportTimeout = std::chrono::seconds(3);

std::atomic<HandlerMonitor*> the_monitor = nullptr;
// This is null outside handlers, and once the thread's end has been reported.
thread_local std::atomic<const service::RunningHandler*> running_handler = nullptr;
// Unless this is null, the running handler has this record on the disk.
thread_local std::atomic<const service::CrashRecord*> written_record = nullptr;

void crash_if_in_handler() {
  if (running_handler != nullptr) flight::FatalSignals::crash("exit() was called");
}

// Whether `waiter` is in pthread_join() for the calling thread, which is a futex wait on this thread's ID. A signal handler may call it.
bool is_joined_by(pid_t waiter) {
  std::array<char, 64> path{};
  std::array<char, 200> call{};
  char* const name = std::to_chars(::stpcpy(path.data(), "/proc/self/task/"), path.data() + 32, waiter).ptr;
  ::stpcpy(name, "/syscall");
  const io::real::Descriptor file(::open(path.data(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open() || ::read(file.get(), call.data(), call.size() - 1) <= 0) return false;

  std::array<std::uint64_t, 4> numbers{};  // the system call, and its address, operation and value
  char* next = call.data();
  for (std::uint64_t& number : numbers) number = std::strtoull(next, &next, 0);
  return numbers[0] == SYS_futex && numbers[3] == static_cast<std::uint64_t>(::gettid());
}

// Returns false after the timeout. A signal handler may call it.
template <typename Condition>
bool poll_until(base::Duration timeout, const Condition& holds) {
  constexpr timespec kPause{0, 1'000'000};
  for (auto left = timeout / base::Duration(kPause.tv_nsec); left > 0 && !holds(); --left) ::nanosleep(&kPause, nullptr);
  return holds();
}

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
  [[maybe_unused]] static const bool kSeesExit = std::atexit(crash_if_in_handler) == 0 && std::at_quick_exit(crash_if_in_handler) == 0;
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

void HandlerMonitor::on_member_starting(const std::string& data_directory, const lockstep::detail::Definition& definition,
                                        base::Duration handler_timeout) {
  flight::FatalSignals::ignore_children();
  HandlerNotes::on_member_starting(data_directory, definition, handler_timeout);
  start_watchdog(handler_timeout);
}

void HandlerMonitor::enter(const service::RunningHandler& handler) {
  // The simulator runs deliveries on the loop.
  if (handler.may_block && ::pthread_equal(::pthread_self(), loop_thread_) == 0) {
    thread_local const flight::SignalStack kStack;
  }
  HandlerNotes::enter(handler);
  running_handler.store(&handler, std::memory_order_release);
  if (handler.may_block) return;
  has_record_.store(handler.record.has_value(), std::memory_order_release);
  runs_.store(runs_.load(std::memory_order_relaxed) + 1, std::memory_order_release);
}

void HandlerMonitor::leave() {
  const service::RunningHandler* const handler = running_handler.load(std::memory_order_relaxed);
  if (handler != nullptr && !handler->may_block) {
    runs_.store(runs_.load(std::memory_order_relaxed) + 1, std::memory_order_release);
  }
  running_handler.store(nullptr, std::memory_order_release);
  if (written_record != nullptr) files()->remove_record(*written_record.exchange(nullptr));
  HandlerNotes::leave();
}

// --- in signal handlers -------------------------------------------------------------------------------

void HandlerMonitor::on_crash(std::string_view text, bool is_from_outside) {
  // The next build checks its replay up to the last applied entry.
  write_notes();
  const service::RunningHandler* const handler = running_handler.exchange(nullptr);
  if (handler == nullptr) return is_from_outside ? void() : blame_waiting_handler();
  // A supervisor may abort a process at any moment, which says nothing about the handler.
  if (!is_from_outside) write_final_record(*handler);
  // The signal may have interrupted the report of a slow handler, which the watchdog is still writing.
  wait_until_report_is_written();
  report_.fill(is_from_outside ? HandlerReport::Event::aborted : HandlerReport::Event::crashed, text, *handler,
               flight::FatalSignals::signal_frame());
  publish_report();
}

// A crash reporter may end the process from its signal handler, so neither the record nor the report can wait.
void HandlerMonitor::on_possible_crash(std::string_view signal, const void* frame) {
  const service::RunningHandler* const handler = running_handler;
  if (handler == nullptr || !handler->record || files() == nullptr || written_record != nullptr) return;
  if (files()->write_record(*handler->record)) written_record = &*handler->record;
  write_notes();

  if (is_report_pending_ || is_reporting_signal_.exchange(true)) return;
  report_.fill(HandlerReport::Event::has_signal, signal, *handler, frame);
  publish_report();
  is_reporting_signal_ = false;
}

// A thread outside handlers has crashed. If the loop now stays in one handler, then that handler is probably waiting for this thread.
// It may also be slow and innocent, so it gets a record only if it joins this thread. Otherwise the death counts as a kill.
void HandlerMonitor::blame_waiting_handler() {
  constexpr base::Duration kWaitingTime = std::chrono::milliseconds(500);
  const std::uint64_t run = runs_;
  if (run % 2 == 0 || !watchdog_.joinable() || ::pthread_equal(::pthread_self(), loop_thread_) != 0) return;
  if (poll_until(kWaitingTime, [&] { return runs_ != run; })) return;
  joins_crashed_thread_ = is_joined_by(loop_thread_id_);
  interrupt(run, HandlerReport::Event::crashed);
  poll_until(kReportTimeout, [&] { return is_loop_halted_ || runs_ != run; });
}

void HandlerMonitor::on_watchdog_signal(int /*number*/) {
  const int saved_errno = errno;
  HandlerMonitor* const monitor = the_monitor;
  const service::RunningHandler* const handler = running_handler;
  if (monitor == nullptr || handler == nullptr || monitor->interrupted_run_.exchange(0) != monitor->runs_) return;
  const HandlerReport::Event event = monitor->interruption_;
  const bool has_crashed = event == HandlerReport::Event::crashed && monitor->joins_crashed_thread_;
  if (has_crashed || event == HandlerReport::Event::timed_out) monitor->write_final_record(*handler);
  monitor->report_.fill(event, event == HandlerReport::Event::crashed ? "a thread that it may be waiting for has crashed" : "", *handler,
                        __builtin_return_address(0));
  monitor->publish_report();
  errno = saved_errno;
  if (event == HandlerReport::Event::is_slow) return;

  running_handler = nullptr;
  monitor->is_loop_halted_ = true;
  flight::FatalSignals::crash("SIGABRT");  // a record may say that this handler never returns
}

void HandlerMonitor::write_final_record(const service::RunningHandler& handler) {
  if (handler.record && files() != nullptr && files()->write_record(*handler.record)) files()->acquit_all();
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
  struct sigaction action{};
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

// It adds up only the intervals that have ended in time, so pauses of the whole process do not make a handler slow. A debugger makes one
// for each step.
void HandlerMonitor::watch(base::Duration limit) {
  std::uint64_t run = 0;
  std::uint64_t read = 0;
  base::Duration run_time{};
  base::Duration own_time{};  // that part of it which is not in the store's reads
  bool waited_for_disk = false;
  for (;;) {
    const auto began = std::chrono::steady_clock::now();
    const bool has_report = wait_for(report_filled_, kWatchdogInterval);
    if (is_stopping_) return;
    if (has_report) {
      write_report();
      is_report_pending_ = false;
      ::sem_post(&report_written_);
      continue;
    }
    end_caution_if_due();
    if (std::chrono::steady_clock::now() - began >= kPausedInterval) continue;

    const std::uint64_t last_run = std::exchange(run, runs_.load());
    const bool is_same_run = run == last_run && run % 2 == 1;
    run_time = is_same_run ? run_time + kWatchdogInterval : base::Duration();
    const std::uint64_t last_read = std::exchange(read, reads_.load());
    const bool is_reading = read % 2 == 1;
    if (!is_same_run) own_time = {};
    else if (!is_reading) own_time += kWatchdogInterval;

    // A supervisor may kill the process for that wait.
    const bool waits_for_disk = is_same_run && is_reading && read == last_read;
    if (std::exchange(waited_for_disk, waits_for_disk) != waits_for_disk && files() != nullptr)
      files()->set_waiting_for_disk(waits_for_disk);

    if (limit > base::Duration() && own_time >= limit && has_record_) interrupt(run, HandlerReport::Event::timed_out);
    else if (run_time == kSlowHandlerTime) interrupt(run, HandlerReport::Event::is_slow);
  }
}

void HandlerMonitor::interrupt(std::uint64_t run, HandlerReport::Event event) {
  interruption_ = event;
  interrupted_run_ = run;
  ::pthread_kill(loop_thread_, kWatchdogSignal);
}

}  // namespace hosting
