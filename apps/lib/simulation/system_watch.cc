#include "apps/lib/simulation/system_watch.h"

#include <dlfcn.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace simulation::inline lockstep_internal {

namespace {

using sim::service::SystemReads;

struct WatchedRun {
  // In a shifted run a minute seems to pass between two reads, which ends a loop that has a time limit.
  std::chrono::seconds next_shift(bool is_monotonic) {
    if (shift == std::chrono::seconds()) return shift;
    // A monotonic clock goes back, because the kernel would wait for a deadline that is years ahead.
    return (is_monotonic ? -std::chrono::abs(shift) : shift) + std::chrono::minutes(read_count++);
  }

  std::chrono::seconds shift;
  int read_count = 0;
  SystemReads reads = {};
};
thread_local WatchedRun* watched_run = nullptr;

// --- wrappers -----------------------------------------------------------------------------------------

struct Redirection {
  std::string_view symbol;
  void* wrapper = nullptr;  // null: this system lacks the function
};

// The wrapper of one function. After each call in a watched handler, `After` notes it, and may change its result.
template <typename After, typename Signature>
struct Wrapper;

template <typename After, typename Result, typename... Arguments>
struct Wrapper<After, Result(Arguments...)> {
  static inline Result (*original)(Arguments...) = nullptr;

  static Result call(Arguments... arguments) {
    WatchedRun* const run = std::exchange(watched_run, nullptr);  // the original may call another wrapper
    Result result = original(arguments...);
    watched_run = run;
    if (run != nullptr) After()(*run, result, arguments...);
    return result;
  }
};

template <typename Signature, typename After>
Redirection wrap(const char* symbol, After /*after*/) {
  using Own = Wrapper<After, Signature>;
  Own::original = reinterpret_cast<Signature*>(::dlsym(RTLD_NEXT, symbol));
  return {symbol, Own::original != nullptr ? reinterpret_cast<void*>(&Own::call) : nullptr};
}

std::vector<Redirection> clock_wrappers() {
  const auto system_clock = [](WatchedRun& run, auto& now) {
    run.reads.clock = "std::chrono::system_clock";
    now += run.next_shift(false);
  };
  const auto steady_clock = [](WatchedRun& run, auto& now) {
    run.reads.clock = "std::chrono::steady_clock";
    now += run.next_shift(true);
  };
  const auto time = [](WatchedRun& run, std::time_t& now, std::time_t* copy) {
    run.reads.clock = "time()";
    now += run.next_shift(false).count();
    if (copy != nullptr) *copy = now;
  };
  const auto time_of_day = [](WatchedRun& run, int /*status*/, timeval* now, void* /*zone*/) {
    run.reads.clock = "gettimeofday()";
    if (now != nullptr) now->tv_sec += run.next_shift(false).count();
  };
  const auto timespec_of = [](WatchedRun& run, int /*base*/, timespec* now, int /*wanted*/) {
    run.reads.clock = "timespec_get()";
    now->tv_sec += run.next_shift(false).count();
  };
  const auto any_clock = [](WatchedRun& run, int status, clockid_t clock, timespec* now) {
    if (status != 0 || clock == CLOCK_MONOTONIC_COARSE) return;  // jemalloc reads that one
    run.reads.clock = "clock_gettime()";
    now->tv_sec += run.next_shift(clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE).count();
  };
  return {wrap<std::chrono::system_clock::time_point()>("_ZNSt6chrono3_V212system_clock3nowEv", system_clock),
          wrap<std::chrono::steady_clock::time_point()>("_ZNSt6chrono3_V212steady_clock3nowEv", steady_clock),
          wrap<std::time_t(std::time_t*)>("time", time),
          wrap<std::clock_t()>("clock", [](WatchedRun& run, std::clock_t /*ticks*/) { run.reads.clock = "clock()"; }),
          wrap<int(timeval*, void*)>("gettimeofday", time_of_day),
          wrap<int(timespec*, int)>("timespec_get", timespec_of),
          wrap<int(clockid_t, timespec*)>("clock_gettime", any_clock)};
}

std::vector<Redirection> randomness_wrappers() {
  using Run = WatchedRun;
  return {wrap<unsigned(void*)>("_ZNSt13random_device9_M_getvalEv", [](Run& run, auto...) { run.reads.randomness = "std::random_device"; }),
          wrap<int()>("rand", [](Run& run, auto...) { run.reads.randomness = "rand()"; }),
          wrap<long()>("random", [](Run& run, auto...) { run.reads.randomness = "random()"; }),
          wrap<long()>("lrand48", [](Run& run, auto...) { run.reads.randomness = "lrand48()"; }),
          wrap<double()>("drand48", [](Run& run, auto...) { run.reads.randomness = "drand48()"; }),
          wrap<unsigned()>("arc4random", [](Run& run, auto...) { run.reads.randomness = "arc4random()"; }),
          wrap<ssize_t(void*, std::size_t, unsigned)>("getrandom", [](Run& run, auto...) { run.reads.randomness = "getrandom()"; }),
          wrap<int(void*, std::size_t)>("getentropy", [](Run& run, auto...) { run.reads.randomness = "getentropy()"; }),
          wrap<int(unsigned char*, int)>("RAND_bytes", [](Run& run, auto...) { run.reads.randomness = "RAND_bytes()"; })};
}

// --- import tables (System V ABI, "Dynamic Section") ---------------------------------------------------

bool is_import(const ElfW(Rela) & relocation) {
  const auto type = ELF64_R_TYPE(relocation.r_info);
#if defined(__x86_64__)
  return type == R_X86_64_JUMP_SLOT || type == R_X86_64_GLOB_DAT;
#else
  return type == R_AARCH64_JUMP_SLOT || type == R_AARCH64_GLOB_DAT;
#endif
}

// The executable, or a shared library.
class LoadedObject {
 public:
  explicit LoadedObject(const dl_phdr_info& info) : base_(info.dlpi_addr) {
    for (const ElfW(Phdr) & segment : std::span(info.dlpi_phdr, info.dlpi_phnum)) {
      const ElfW(Addr) start = base_ + segment.p_vaddr;
      if (segment.p_type == PT_GNU_RELRO) read_only_ = {page_of(start), page_of(start + segment.p_memsz)};
      if (segment.p_type != PT_DYNAMIC) continue;
      for (const auto* entry = at<ElfW(Dyn)>(start); entry->d_tag != DT_NULL; ++entry) dynamic_[entry->d_tag] = entry->d_un.d_ptr;
    }
  }

  void redirect(const std::vector<Redirection>& redirections) {
    for (const auto& [table, size] : {std::pair(DT_JMPREL, DT_PLTRELSZ), std::pair(DT_RELA, DT_RELASZ)}) {
      for (const ElfW(Rela) & relocation : std::span(at<ElfW(Rela)>(dynamic_[table]), dynamic_[size] / sizeof(ElfW(Rela)))) {
        if (!is_import(relocation)) continue;
        const ElfW(Sym) & symbol = at<ElfW(Sym)>(dynamic_[DT_SYMTAB])[ELF64_R_SYM(relocation.r_info)];
        const std::string_view name = at<char>(dynamic_[DT_STRTAB]) + symbol.st_name;
        const auto found = std::ranges::find(redirections, name, &Redirection::symbol);
        const bool is_wrapped = found != redirections.end() && found->wrapper != nullptr;
        if (is_wrapped && symbol.st_shndx == SHN_UNDEF) write(base_ + relocation.r_offset, found->wrapper);
      }
    }
  }

 private:
  static ElfW(Addr) page_of(ElfW(Addr) address) { return address - address % static_cast<ElfW(Addr)>(::getpagesize()); }

  // The loader makes the addresses of a dynamic section absolute, unless that section is read-only.
  template <typename T>
  T* at(ElfW(Addr) address) const {
    return reinterpret_cast<T*>(address < base_ ? base_ + address : address);  // NOLINT(performance-no-int-to-ptr)
  }

  void write(ElfW(Addr) slot, void* wrapper) const {
    const bool is_protected = slot >= read_only_.first && slot < read_only_.second;
    if (is_protected && ::mprotect(at<void>(page_of(slot)), 1, PROT_READ | PROT_WRITE) != 0) return;
    *at<void*>(slot) = wrapper;
    if (is_protected) ::mprotect(at<void>(page_of(slot)), 1, PROT_READ);
  }

  const ElfW(Addr) base_;
  std::pair<ElfW(Addr), ElfW(Addr)> read_only_;  // [first, end)
  std::map<ElfW(Sxword), ElfW(Addr)> dynamic_;
};

int redirect_imports() {
  std::vector<Redirection> all = clock_wrappers();
  for (const Redirection& one : randomness_wrappers()) all.push_back(one);
  const auto visit = [](dl_phdr_info* info, std::size_t /*size*/, void* redirections) {
    // No handler calls nghttp2, and property_tests/properties/preload/preload.cc recognises its harmless clock reads by their return address.
    if (std::string_view(info->dlpi_name).find("/libnghttp2.so") != std::string_view::npos) return 0;
    LoadedObject(*info).redirect(*static_cast<std::vector<Redirection>*>(redirections));
    return 0;
  };
  return ::dl_iterate_phdr(visit, &all);
}

}  // namespace

SystemReads watch_system(std::chrono::seconds shift, const std::function<void()>& handler) {
  [[maybe_unused]] static const int redirected = redirect_imports();
  WatchedRun run{shift};
  watched_run = &run;
  handler();
  watched_run = nullptr;
  return run.reads;
}

}  // namespace simulation
