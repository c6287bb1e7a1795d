#include "io/real/cpu_profiler.h"

#include <execinfo.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <system_error>
#include <utility>

#include "core/base/assert.h"
#include "core/base/number.h"
#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

namespace {

constexpr std::size_t kSamplesMax = 60'000;  // five minutes of two threads; further samples are dropped

// The only state that the signal handler may use.
std::atomic<StackSample*> sample_slots = nullptr;
std::atomic<std::size_t> noted_count = 0;
std::atomic<int> noting_count = 0;  // handlers that are running

void note_stack(int /*signal*/) {
  const int saved = errno;
  ++noting_count;
  StackSample* const samples = sample_slots.load();
  const std::size_t at = samples != nullptr ? noted_count.fetch_add(1) : kSamplesMax;
  if (at < kSamplesMax) {
    constexpr int kOwnFrames = 2;  // this function and the kernel's signal trampoline
    std::array<void*, StackSample::kDepthMax + kOwnFrames> frames;
    const int depth = ::backtrace(frames.data(), static_cast<int>(frames.size()));
    if (depth > kOwnFrames) {
      StackSample& sample = samples[at];
      std::copy(frames.begin() + kOwnFrames, frames.begin() + depth, std::begin(sample.frames));
      sample.thread = static_cast<pid_t>(::syscall(SYS_gettid));
      sample.depth = static_cast<std::uint32_t>(depth - kOwnFrames);
    }
  }
  --noting_count;
  errno = saved;
}

void install_handler() {
  struct sigaction action{};
  action.sa_handler = note_stack;
  action.sa_flags = SA_RESTART;
  sigemptyset(&action.sa_mask);
  ASSERT(::sigaction(SIGPROF, &action, nullptr) == 0);
  // The first call loads a library, which a signal handler must not do.
  void* frame = nullptr;
  static_cast<void>(::backtrace(&frame, 1));
}

std::vector<CpuProfile::ThreadName> threads_of_process() {
  std::vector<CpuProfile::ThreadName> threads;
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc/self/task", error), end; !error && it != end; it.increment(error)) {
    std::string name;
    std::getline(std::ifstream(it->path() / "comm"), name);
    threads.push_back({base::parse_number<pid_t>(it->path().filename().native()).value_or(0), name});
  }
  return threads;
}

// Starts a timer on the thread's CPU time. Returns null if the thread has ended or the system has no timers left.
void* start_timer(pid_t thread) {
  constexpr clockid_t kSchedulerClockOfThread = 6;  // the kernel's encoding: include/linux/posix-timers.h
  const auto clock = static_cast<clockid_t>((~static_cast<unsigned>(thread) << 3U) | static_cast<unsigned>(kSchedulerClockOfThread));
  sigevent event{};
  event.sigev_notify = SIGEV_THREAD_ID;
  event.sigev_signo = SIGPROF;
  event._sigev_un._tid = thread;
  timer_t timer = nullptr;
  if (::timer_create(clock, &event, &timer) != 0) return nullptr;
  constexpr timespec kPeriod{0, std::chrono::nanoseconds(CpuProfile::kPeriod).count()};
  const itimerspec times{kPeriod, kPeriod};
  ASSERT(::timer_settime(timer, 0, &times, nullptr) == 0);
  return timer;
}

base::WallTime wall_time() {
  timespec time{};
  ::clock_gettime(CLOCK_REALTIME, &time);
  return {time.tv_sec * 1'000'000'000 + time.tv_nsec};
}

}  // namespace

CpuProfiler::~CpuProfiler() {
  if (is_running_) static_cast<void>(end());
}

base::Status CpuProfiler::begin() {
  if (is_running_ || sample_slots.load() != nullptr) return base::fail(base::Code::overloaded, "cpu profiling already in use");
  static std::once_flag installed;
  std::call_once(installed, install_handler);
  // Untouched pages use no physical memory.
  auto* const memory = static_cast<StackSample*>(std::calloc(kSamplesMax, sizeof(StackSample)));
  if (memory == nullptr) return base::fail(error_of(ENOMEM, "allocate the profile buffer"));
  profile_ = CpuProfile();
  profile_.memory = std::shared_ptr<StackSample>(memory, std::free);
  profile_.began = wall_time();
  profile_.threads = threads_of_process();
  noted_count = 0;
  sample_slots = memory;
  is_running_ = true;
  for (const CpuProfile::ThreadName& each : profile_.threads) {
    if (void* const timer = start_timer(each.thread); timer != nullptr) timers_.push_back(timer);
  }
  return {};
}

CpuProfile CpuProfiler::end() {
  ASSERT(is_running_);
  for (void* const timer : timers_) ::timer_delete(timer);
  timers_.clear();
  sample_slots = nullptr;
  constexpr timespec kMoment{0, 100'000};
  while (noting_count.load() > 0) ::nanosleep(&kMoment, nullptr);
  CpuProfile profile = std::exchange(profile_, {});
  profile.length = base::Duration(wall_time().nanoseconds - profile.began.nanoseconds);
  const std::size_t count = std::min(noted_count.load(), kSamplesMax);
  profile.samples.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    if (profile.memory.get()[i].depth > 0) profile.samples.push_back(&profile.memory.get()[i]);
  }
  is_running_ = false;
  return profile;
}

}  // namespace io::real
