#include "io/real/log_fatal.h"

#include <cxxabi.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <exception>
#include <typeinfo>
#include <utility>

#include "core/base/failed_assertion.h"
#include "io/real/log_target.h"

namespace io::real::inline lockstep_internal {

namespace {

std::atomic<const FatalLog*> process_log = nullptr;
thread_local const FatalLog* thread_log = nullptr;
std::terminate_handler previous_terminate = nullptr;

const FatalLog* current_log() { return thread_log != nullptr ? thread_log : process_log.load(); }

// The failing thread may hold the writer's lock. The alarm ends the process in that case.
void report_crash(std::string_view text) {
  constexpr unsigned kTimeoutSeconds = 5;
  ::alarm(kTimeoutSeconds);
  log_fatal("the process has crashed", text);
  write_to_stderr(std::string(text) + "\n");
  ::alarm(0);
}

[[noreturn]] void on_terminate() {
  const std::type_info* const type = abi::__cxa_current_exception_type();
  report_crash(type == nullptr ? "std::terminate() was called" : "uncaught exception " + std::string(type->name()));
  std::abort();
}

}  // namespace

FatalLog::FatalLog(std::shared_ptr<LogWriter> writer, LogFormat format, std::string caller, Scope scope)
    : writer_(std::move(writer)), format_(format), caller_(std::move(caller)) {
  if (scope == Scope::thread) {
    if (thread_log == nullptr) thread_log = this;
    return;
  }
  const FatalLog* none = nullptr;
  if (!process_log.compare_exchange_strong(none, this)) return;
  base::set_assertion_reporter(report_crash);
  previous_terminate = std::set_terminate(on_terminate);
}

FatalLog::~FatalLog() {
  if (thread_log == this) thread_log = nullptr;
  if (process_log != this) return;
  std::set_terminate(previous_terminate);
  base::set_assertion_reporter(nullptr);
  process_log = nullptr;
}

void FatalLog::write(std::string_view message, std::string_view error) const {
  const LogField field{"error", error};
  write(Level::fatal, message, std::span(&field, 1));
}

void FatalLog::write(Level level, std::string_view message, std::span<const LogField> fields) const {
  const base::WallTime now{std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count()};
  std::string line;
  append_line(line, format_, {level, now, caller_, message, fields});
  writer_->write(level, line);
  static_cast<void>(writer_->flush(std::chrono::seconds(1)));
}

void log_fatal(std::string_view message, std::string_view error) {
  if (const FatalLog* const log = current_log()) log->write(message, error);
}

void log_from_any_thread(Level level, std::string_view message, std::span<const LogField> fields) {
  if (const FatalLog* const log = current_log()) log->write(level, message, fields);
}

}  // namespace io::real
