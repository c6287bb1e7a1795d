// property_tests/bench/service/slow_clock.cc: a preloaded library that slows the monotonic clocks down about as much as callgrind slows a member.
//
// Otherwise the store's timer would end its batches after far fewer rows than usual. libfaketime hangs in a program with jemalloc.
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <ctime>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  constexpr std::int64_t kSlowdown = 20;  // as in property_tests/bench/service/callgrind.py
  constexpr std::int64_t kSecond = 1'000'000'000;
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  if (result != 0 || (clock != CLOCK_MONOTONIC && clock != CLOCK_MONOTONIC_COARSE)) return result;

  // The clock stays ahead of the kernel's. Otherwise a wait until a deadline would end at once, and its thread would spin.
  constexpr std::int64_t kLead = kSecond * 100'000'000;
  const std::int64_t slowed = kLead + (time->tv_sec * kSecond + time->tv_nsec) / kSlowdown;
  *time = {slowed / kSecond, slowed % kSecond};
  return 0;
}
