// property_tests/process/crashes/bugs.h: what handlers and their libraries do to a process. FAULTY_BUGS lists the bugs that are switched on.
#pragma once

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <list>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <thread>

namespace faulty {

inline bool has_bug(const std::string& name) {
  static const char* const kBugs = std::getenv("FAULTY_BUGS");  // NOLINT(concurrency-mt-unsafe)
  return kBugs != nullptr && (" " + std::string(kBugs) + " ").find(" " + name + " ") != std::string::npos;
}

// The compiler must not know these values.
inline int* volatile no_number = nullptr;
inline void (*volatile no_function)() = nullptr;
inline volatile bool goes_on = true;

inline void* guard_page = nullptr;

inline int recurse(int depth) { return goes_on ? recurse(depth + 1) + depth : 0; }  // NOLINT(misc-no-recursion)

__attribute__((no_sanitize("undefined"))) inline void write_to_null() { *no_number = 1; }

inline void wait_for_ever() {
  while (goes_on) ::pause();
}

// The pauses let a supervisor see the growth, even on a busy machine.
inline void allocate_for_ever() {
  for (std::list<std::string> blocks; goes_on; std::this_thread::sleep_for(std::chrono::milliseconds(2)))
    blocks.emplace_back(2U << 20U, 'x');
}

inline void kill_soon() {
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
  std::raise(SIGKILL);
}

// The pause lets the watchdog see this handler again.
inline void stop_and_go_on() {
  std::raise(SIGSTOP);
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
}

inline void crash_in_child() {
  const pid_t child = ::fork();
  if (child == 0) std::abort();
  ::waitpid(child, nullptr, 0);
}

inline std::string signals_of_child() {
  std::FILE* const child = ::popen("exec grep -E '^Sig(Blk|Ign)' /proc/self/status", "r");  // NOLINT(cert-env33-c)
  std::array<char, 100> text{};
  const std::size_t size = std::fread(text.data(), 1, text.size(), child);
  ::pclose(child);
  return {text.data(), size};
}

// What libraries do before main() calls serve().
inline void start_libraries() {
  guard_page = ::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (has_bug("sandbox")) std::signal(SIGSEGV, [](int /*signal*/) { ::mprotect(guard_page, 1, PROT_WRITE); });
  if (has_bug("reporter")) std::signal(SIGSEGV, [](int /*signal*/) { ::_exit(7); });
  if (has_bug("reraiser")) {
    std::signal(SIGSEGV, [](int signal) {
      std::signal(signal, SIG_DFL);
      std::raise(signal);
    });
  }
  if (has_bug("deaf")) std::signal(SIGABRT, [](int /*signal*/) {});
  if (has_bug("pool")) std::thread(wait_for_ever).detach();
}

// Returns a value that changes from one process to the next for the key `random`.
__attribute__((no_sanitize("undefined"))) inline std::string misbehave(const std::string& key) {
  if (has_bug("slow")) std::this_thread::sleep_for(std::chrono::milliseconds(2));
  if (!has_bug(key)) return {};
  if (key == "null") *no_number = 1;
  if (key == "call") no_function();
  if (key == "recursion") recurse(0);
  if (key == "memory") throw std::bad_alloc();
  if (key == "trap") std::raise(SIGTRAP);
  if (key == "abort") std::raise(SIGABRT);
  if (key == "exit") std::exit(0);  // NOLINT(concurrency-mt-unsafe)
  if (key == "thread") std::thread(write_to_null).join();
  if (key == "greed") allocate_for_ever();
  if (key == "doomed") kill_soon();
  if (key == "sudden") std::raise(SIGKILL);
  if (key == "patient") std::this_thread::sleep_for(std::chrono::seconds(1));
  if (key == "lengthy") std::this_thread::sleep_for(std::chrono::seconds(3));
  if (key == "stop") stop_and_go_on();
  if (key == "hang") wait_for_ever();
  if (key == "fork") crash_in_child();
  if (key == "sandbox") *static_cast<volatile char*>(guard_page) = 1;
  if (key == "signals") return signals_of_child();
  while (key == "loop" && goes_on) std::make_unique<std::string>(100, 'x').reset();
  return key == "random" ? std::string(1 + static_cast<std::size_t>(::getpid()) % 1000, 'x') : std::string();
}

}  // namespace faulty
