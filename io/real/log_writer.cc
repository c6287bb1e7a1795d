#include "io/real/log_writer.h"

#include <atomic>
#include <condition_variable>
#include <csignal>
#include <ctime>
#include <mutex>
#include <utility>

#include "io/real/signals.h"

namespace io::real::inline lockstep_internal {

namespace {

// The number of lines that the writer has not finished. It is the only state that the SIGABRT handler may use.
std::atomic<std::uint64_t>* unwritten_at_abort = nullptr;

struct sigaction earlier_abort_action{};

void wait_for_log(int signal, siginfo_t* info, void* context) {
  constexpr int kWaits = 100;
  constexpr timespec kPause{0, 10'000'000};
  for (int i = 0; i < kWaits && unwritten_at_abort != nullptr && unwritten_at_abort->load() > 0; ++i) ::nanosleep(&kPause, nullptr);
  if (call_signal_handler(earlier_abort_action, signal, info, context)) return;
  // abort() would end the process when this returns, but another process may have sent the signal.
  std::signal(SIGABRT, SIG_DFL);
  static_cast<void>(std::raise(SIGABRT));
}

}  // namespace

struct LogWriter::Shared {
  struct Waiting {
    Level level = Level::info;
    std::string line;
  };

  std::vector<std::unique_ptr<LogTarget>> targets;  // used only by the thread
  std::atomic<std::uint64_t> unwritten = 0;         // lines that wait, or are being written
  std::atomic<std::uint64_t> lost = 0;
  std::atomic<bool> is_writable = true;  // the last line reached every target

  std::mutex mutex;
  std::condition_variable changed;  // signalled when there is work
  std::condition_variable idle;     // signalled when all work is done
  std::vector<Waiting> waiting;
  std::size_t waiting_bytes = 0;
  bool reopens = false;
  bool closed = false;
};

LogWriter::LogWriter(std::vector<std::unique_ptr<LogTarget>> targets, LogWriterOptions options)
    : options_(options), shared_(std::make_shared<Shared>()) {
  shared_->targets = std::move(targets);
  thread_ = start_thread("log-lines", [shared = shared_] { run(*shared); });
}

LogWriter::~LogWriter() {
  const bool is_written = flush(options_.shutdown_timeout);
  if (unwritten_at_abort == &shared_->unwritten) {
    ::sigaction(SIGABRT, &earlier_abort_action, nullptr);
    unwritten_at_abort = nullptr;
  }
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->closed = true;
  }
  shared_->changed.notify_one();
  is_written ? thread_.join() : thread_.detach();
}

void LogWriter::write(Level level, std::string_view line) {
  {
    const std::lock_guard lock(shared_->mutex);
    if (shared_->waiting_bytes + line.size() > options_.waiting_bytes_max && level != Level::fatal) {
      ++shared_->lost;
      return;
    }
    shared_->waiting.push_back({level, std::string(line)});
    shared_->waiting_bytes += line.size();
    ++shared_->unwritten;
  }
  shared_->changed.notify_one();
}

void LogWriter::reopen() {
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->reopens = true;
  }
  shared_->changed.notify_one();
}

bool LogWriter::flush(base::Duration timeout) {
  std::unique_lock lock(shared_->mutex);
  return shared_->idle.wait_for(lock, timeout, [this] { return shared_->unwritten == 0; });
}

std::uint64_t LogWriter::take_lost() {
  if (shared_->lost.load(std::memory_order_relaxed) == 0 || !shared_->is_writable) return 0;
  const std::lock_guard lock(shared_->mutex);
  const bool has_room = shared_->waiting_bytes < options_.waiting_bytes_max / 2;
  return has_room ? shared_->lost.exchange(0) : 0;
}

void LogWriter::flush_at_abort() {
  if (std::exchange(unwritten_at_abort, &shared_->unwritten) != nullptr) return;
  struct sigaction action{};
  action.sa_sigaction = wait_for_log;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  ::sigaction(SIGABRT, &action, &earlier_abort_action);
}

void LogWriter::run(Shared& shared) {
  std::vector<Shared::Waiting> lines;
  std::unique_lock lock(shared.mutex);
  while (true) {
    if (shared.waiting.empty()) shared.idle.notify_all();
    shared.changed.wait(lock, [&shared] { return shared.closed || shared.reopens || !shared.waiting.empty(); });
    if (shared.closed) return;
    const bool reopens = std::exchange(shared.reopens, false);
    lines.swap(shared.waiting);
    lock.unlock();
    for (const std::unique_ptr<LogTarget>& target : shared.targets) {
      if (reopens) target->reopen();
    }
    for (const Shared::Waiting& each : lines) {
      bool is_whole = true;
      for (const std::unique_ptr<LogTarget>& target : shared.targets) is_whole = target->write(each.level, each.line) && is_whole;
      if (!is_whole) ++shared.lost;
      shared.is_writable = is_whole;
      --shared.unwritten;
    }
    std::size_t written_bytes = 0;
    for (const Shared::Waiting& each : lines) written_bytes += each.line.size();
    lines.clear();
    lock.lock();
    shared.waiting_bytes -= written_bytes;  // those being written count, too
  }
}

std::shared_ptr<LogWriter> descriptor_writer(int descriptor) {
  std::vector<std::unique_ptr<LogTarget>> targets;
  targets.push_back(std::make_unique<LogDescriptor>(descriptor));
  return std::make_shared<LogWriter>(std::move(targets));
}

}  // namespace io::real
