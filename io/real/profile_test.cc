// CPU profiles of this process.
#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <string>

#include "io/real/cpu_profiler.h"
#include "io/real/profile_text.h"
#include "io/real/symbols.h"
#include "io/real/thread.h"

namespace io::real {

namespace {

std::chrono::nanoseconds profiled_thread_time() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

}  // namespace

// This function is not static, so that every build has a name for it.
__attribute__((noinline)) std::uint64_t burn_time_for_profile(std::chrono::milliseconds time) {
  const auto end = profiled_thread_time() + time;
  volatile std::uint64_t sum = 0;
  while (profiled_thread_time() < end) {
    for (std::uint64_t i = 0; i < 10'000; ++i) sum = sum + i * i;
  }
  return sum;
}

TEST_CASE("a profile names the function that took the time, in each thread") {
  CpuProfiler profiler;
  std::atomic<bool> is_over = false;
  Thread thread = start_thread("burner", [&is_over] {
    while (!is_over) burn_time_for_profile(std::chrono::milliseconds(1));
  });
  REQUIRE(profiler.begin().has_value());
  CHECK(profiler.begin().error().detail == "cpu profiling already in use");
  burn_time_for_profile(std::chrono::milliseconds(400));
  const CpuProfile profile = profiler.end();
  is_over = true;
  thread.join();
  CHECK(profile.samples.size() >= 10);
  CHECK(profile.length >= std::chrono::milliseconds(400));
  const Symbols symbols;
  const std::string text = folded_stacks(profile, symbols);
  CAPTURE(text);
  CHECK(text.find("burn_time_for_profile") != std::string::npos);
  CHECK(text.find("burner;") != std::string::npos);
  const std::string bytes = pprof_bytes(profile, symbols);
  CHECK(bytes.find("burn_time_for_profile") != std::string::npos);
  CHECK(bytes.find("nanoseconds") != std::string::npos);
  REQUIRE(profiler.begin().has_value());  // again
  CHECK(profiler.end().length >= base::Duration(0));
}

}  // namespace io::real
