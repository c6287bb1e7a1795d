// apps/lib/hosting/daemon/handlers/handler_monitor.h: names the handler in which this process crashes or is stuck, and writes its crash record.
//
// The thread that crashes writes the record first, and only then touches anything that the crash may have broken. If there is a watchdog
// thread, that one writes the report, because the other may have been interrupted inside the allocator.
//
// Invariant: no handler completes while a record says that it never did. Only the handler's own thread writes its record. That thread then
// never returns from the signal, or it removes the record durably in leave().
#pragma once

#include <pthread.h>
#include <semaphore.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "apps/lib/flight/fatal_signals.h"
#include "apps/lib/hosting/daemon/handlers/handler_notes.h"
#include "apps/lib/hosting/daemon/handlers/handler_report.h"
#include "core/base/time.h"
#include "core/service/state/observers.h"

namespace hosting::inline lockstep_internal {

// Only one may exist at a time. The thread that creates it runs all handlers that may not block.
class HandlerMonitor final : public HandlerNotes, private flight::CrashListener {
 public:
  enum class Output : bool { log, standard_error };

  // `advice` follows a report on the standard error.
  explicit HandlerMonitor(Output output, std::string advice = {});
  ~HandlerMonitor() override;

  // Crash records go there too, and the watchdog starts.
  void on_member_starting(const std::string& data_directory, const lockstep::detail::Definition& definition,
                          base::Duration handler_timeout) override;
  // Starts a thread that reports a handler after five seconds. With a `limit`, one that spends more time outside the store's reads counts as
  // crashed, if it has a crash record. Without one it would end every later process too. Later calls have no effect.
  void start_watchdog(base::Duration limit);

  void enter(const service::RunningHandler& handler) override;
  void leave() override;
  void set_reading(bool /*is_reading*/) override { reads_.store(reads_.load(std::memory_order_relaxed) + 1, std::memory_order_release); }

 private:
  void on_crash(std::string_view text, bool is_from_outside) override;
  void on_possible_crash(std::string_view signal, const void* frame) override;
  void blame_waiting_handler();
  static void on_watchdog_signal(int number);
  void write_final_record(const service::RunningHandler& handler);
  void publish_report();
  void wait_until_report_is_written();
  void write_report() const;
  void watch(base::Duration limit);
  void interrupt(std::uint64_t run, HandlerReport::Event event);

  const Output output_;
  const std::string advice_;
  const pthread_t loop_thread_ = ::pthread_self();
  const pid_t loop_thread_id_ = ::gettid();
  std::atomic<std::uint64_t> runs_ = 0;   // counts each enter() and leave() of the loop's thread, so it is odd within a handler
  std::atomic<std::uint64_t> reads_ = 0;  // likewise, it is odd within one of the store's reads
  std::atomic<bool> has_record_ = false;  // the handler that the loop's thread has entered last

  // What the watchdog wants of the loop's thread, if that is still in this run.
  std::atomic<std::uint64_t> interrupted_run_ = 0;
  std::atomic<HandlerReport::Event> interruption_ = HandlerReport::Event::is_slow;

  std::atomic<bool> joins_crashed_thread_ = false;
  std::atomic<bool> is_loop_halted_ = false;  // it has reported its handler, and waits for the end of the process

  HandlerReport report_;
  std::atomic<bool> is_reporting_signal_ = false;  // several threads may get one that they survive
  std::atomic<bool> is_report_pending_ = false;    // the watchdog may be reading `report_`
  sem_t report_filled_{};
  sem_t report_written_{};
  std::atomic<bool> is_stopping_ = false;
  std::thread watchdog_;
  flight::FatalSignals signals_{*this};
};

}  // namespace hosting
