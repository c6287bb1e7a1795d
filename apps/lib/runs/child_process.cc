#include "apps/lib/runs/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <fstream>
#include <new>
#include <utility>

#include "core/base/assert.h"
#include "core/base/format.h"

namespace runs::inline lockstep_internal {

struct ParentLink::Shared {
  std::uint64_t turn_begun = 0;
  std::atomic<bool> should_stop = false;
  std::atomic<bool> is_watched = true;
  std::atomic<bool> has_returned = false;  // tells the end of the work from an exit() in the code under test
};

namespace {

constexpr std::chrono::milliseconds kWatchInterval(250);
constexpr int kLastWordsTimeoutMs = 3000;
constexpr int kLastReadsMax = 32;  // more than a full pipe and a stack trace
constexpr double kRunLimitFactor = 30;

[[noreturn]] void exit_without_child() {
  base::println(stderr, "cannot start a process: {}", std::strerror(errno));
  std::exit(3);
}

double seconds_of(const timeval& time) { return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6; }

std::optional<double> cpu_seconds_of_process(pid_t pid) {
  clockid_t clock = 0;
  timespec time{};
  if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &time) != 0) return std::nullopt;
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

std::string whole_seconds(double seconds) { return std::to_string(static_cast<std::uint64_t>(seconds)) + " s"; }

}  // namespace

std::uint64_t* ParentLink::turn_begun() const { return &shared_.turn_begun; }

bool ParentLink::should_stop() const { return shared_.should_stop; }

void ParentLink::end_watch() const { shared_.is_watched = false; }

void ParentLink::send(std::string_view line) const {
  ASSERT(line.ends_with('\n'));
  while (!line.empty()) {
    const ssize_t count = write(fd_, line.data(), line.size());
    if (count < 0 && errno != EINTR) _exit(3);  // the parent is gone
    if (count > 0) line.remove_prefix(static_cast<std::size_t>(count));
  }
}

ChildProcess::ChildProcess(const Work& work, double hang_seconds, Stderr errors) : hang_seconds_(hang_seconds), errors_(errors) {
  void* const memory = mmap(nullptr, sizeof(ParentLink::Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  std::array<int, 2> ends{};
  if (memory == MAP_FAILED || pipe2(ends.data(), O_CLOEXEC) != 0) exit_without_child();
  shared_ = new (memory) ParentLink::Shared;
  errors_.open();
  std::fflush(nullptr);  // or the child would write the buffered output again
  const pid_t parent = getpid();
  pid_ = fork();
  if (pid_ < 0) exit_without_child();
  if (pid_ == 0) {
    // A child that hangs would never notice that its parent was killed.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(3);
    close(ends[0]);
    errors_.in_child();
    const int code = work(ParentLink(*shared_, ends[1]));
    std::fflush(stdout);
    shared_->has_returned = true;
    _exit(code);
  }
  close(ends[1]);
  errors_.in_parent();
  fd_ = ends[0];
}

ChildProcess::~ChildProcess() {
  if (!has_ended()) {
    kill(pid_, SIGKILL);
    reap();
  }
  munmap(shared_, sizeof(ParentLink::Shared));
}

void ChildProcess::poll(const std::vector<ChildProcess*>& children) {
  std::vector<pollfd> polled;
  for (const ChildProcess* const child : children) {
    ASSERT(!child->has_ended());
    polled.push_back({child->fd_, POLLIN, 0});
    polled.push_back({child->errors_.fd(), POLLIN, 0});
  }
  ::poll(polled.data(), polled.size(), static_cast<int>(kWatchInterval.count()));
  for (std::size_t i = 0; i < children.size(); ++i) {
    ChildProcess& child = *children[i];
    if (polled[2 * i].revents != 0) child.read_lines();
    if (polled[2 * i + 1].revents != 0) child.errors_.read();
    if (child.fd_ < 0 && child.errors_.fd() < 0) child.reap();
    else child.watch();
  }
}

void ChildProcess::wait_for_end() {
  while (!has_ended()) poll({this});
}

void ChildProcess::ask_to_stop() { shared_->should_stop = true; }

void ChildProcess::read_lines() {
  std::array<char, 65536> buffer;
  const ssize_t count = read(fd_, buffer.data(), buffer.size());
  if (count > 0) {
    buffered_.append(buffer.data(), static_cast<std::size_t>(count));
    has_sent_line_ = true;
  } else if (count == 0 || errno != EINTR) {
    close(std::exchange(fd_, -1));
  }
}

std::optional<std::string> ChildProcess::take_line() {
  const std::size_t end = buffered_.find('\n');
  if (end == std::string::npos) return std::nullopt;
  std::string line = buffered_.substr(0, end);
  buffered_.erase(0, end + 1);
  return line;
}

void ChildProcess::watch() {
  const Clock::time_point now = Clock::now();
  if (now - watched_at_ < kWatchInterval) return;
  watched_at_ = now;
  cpu_seconds_ = cpu_seconds_of_process(pid_).value_or(cpu_seconds_);
  if (hang_seconds_ == 0 || !shared_->is_watched) return;

  const std::uint64_t turn = last_turn();
  if (has_sent_line_) cpu_at_run_ = cpu_seconds_;
  if (has_sent_line_ || turn != turn_) {
    cpu_at_turn_ = cpu_seconds_;
    sleep_seconds_ = 0;
  } else if (is_sleeping()) {
    // This counts looks instead of reading a clock, so the time for which both processes were suspended is left out.
    sleep_seconds_ += std::chrono::duration<double>(kWatchInterval).count();
  }
  turn_ = turn;
  has_sent_line_ = false;

  if (cpu_seconds_ - cpu_at_turn_ >= hang_seconds_) {
    end_as_hung("the code under test does not return: one turn has computed for " + whole_seconds(hang_seconds_));
  } else if (sleep_seconds_ >= hang_seconds_) {
    end_as_hung("the code under test blocks: one turn has slept for " + whole_seconds(hang_seconds_));
  } else if (cpu_seconds_ - cpu_at_run_ >= kRunLimitFactor * hang_seconds_) {
    end_as_hung("the run does not end: its turns have computed for " + whole_seconds(kRunLimitFactor * hang_seconds_));
  }
}

// In /proc/PID/stat, the state follows the program's name, which is in parentheses.
bool ChildProcess::is_sleeping() const {
  std::ifstream file("/proc/" + std::to_string(pid_) + "/stat");
  std::string line;
  std::getline(file, line);
  const std::size_t name_end = line.rfind(')');
  return name_end != std::string::npos && line.compare(name_end, 3, ") S") == 0;
}

void ChildProcess::end_as_hung(std::string why) {
  hang_ = std::move(why);
  // A service's simulator names the handler that it is in when it is aborted. It needs no core dump for that.
  const rlimit no_core{};
  prlimit(pid_, RLIMIT_CORE, &no_core, nullptr);
  const std::size_t said_before = errors_.text().size();
  kill(pid_, SIGABRT);
  pollfd errors{errors_.fd(), POLLIN, 0};
  for (int reads = 0; reads < kLastReadsMax && errors_.fd() >= 0 && ::poll(&errors, 1, kLastWordsTimeoutMs) > 0; ++reads) errors_.read();
  const std::string words = last_words(std::string_view(errors_.text()).substr(std::min(said_before, errors_.text().size())));
  if (words.starts_with("the handler ")) hang_ += ": " + words;
  kill(pid_, SIGKILL);
  reap();
}

void ChildProcess::reap() {
  ASSERT(!has_ended());
  if (fd_ >= 0) close(std::exchange(fd_, -1));
  errors_.close_reader();
  int status = 0;
  rusage usage{};
  while (wait4(pid_, &status, 0, &usage) < 0 && errno == EINTR) {
  }
  status_ = status;
  cpu_seconds_ = seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime);
}

std::optional<int> ChildProcess::result() const {
  ASSERT(status_.has_value());
  if (!shared_->has_returned || !WIFEXITED(*status_)) return std::nullopt;
  return WEXITSTATUS(*status_);
}

bool ChildProcess::has_exited_with(int code) const { return status_ && WIFEXITED(*status_) && WEXITSTATUS(*status_) == code; }

sim::Verdict ChildProcess::failure() const {
  ASSERT(status_.has_value());
  if (!hang_.empty()) return {sim::VerdictKind::liveness, std::string(kHangOracle), hang_};
  return {sim::VerdictKind::crash, "process", crash_text(*status_, errors_.text())};
}

std::uint64_t ChildProcess::last_turn() const { return __atomic_load_n(&shared_->turn_begun, __ATOMIC_RELAXED); }

}  // namespace runs
