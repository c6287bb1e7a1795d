#include "apps/lib/hosting/daemon/handlers/stack_trace.h"

#include <absl/debugging/symbolize.h>
#include <dlfcn.h>
#include <execinfo.h>

#include <algorithm>
#include <csetjmp>
#include <csignal>
#include <cstdint>
#include <string_view>

#include "core/base/text.h"

namespace hosting::inline lockstep_internal {

namespace {

sigjmp_buf after_unwinder_fault;

[[noreturn]] void on_unwinder_fault(int /*number*/) { ::siglongjmp(after_unwinder_fault, 1); }

StackTrace::Frame frame_at(const char* address) {
  StackTrace::Frame frame{"?", "?"};
  std::array<char, 256> name{};
  if (absl::Symbolize(address, name.data(), name.size())) frame.function = name.data();
  if (Dl_info file{}; ::dladdr(address, &file) != 0 && file.dli_fname != nullptr) {
    const std::string_view path = file.dli_fname;
    const auto offset = static_cast<std::uint64_t>(address - static_cast<const char*>(file.dli_fbase));
    frame.place = std::string(path.substr(path.rfind('/') + 1)) + "+0x" + base::hex(offset);
  }
  return frame;
}

}  // namespace

void StackTrace::prepare() {
  void* address = nullptr;
  ::backtrace(&address, 1);
}

// The unwinder itself faults after a call through a bad pointer, or on an overwritten stack.
void StackTrace::capture(const void* signal_frame) {
  addresses_ = {};
  signal_frame_ = signal_frame;
  struct sigaction on_fault{};
  on_fault.sa_handler = on_unwinder_fault;
  on_fault.sa_flags = SA_ONSTACK;
  struct sigaction before{};
  ::sigaction(SIGSEGV, &on_fault, &before);
  sigset_t faults;
  sigset_t blocked;
  ::sigemptyset(&faults);
  ::sigaddset(&faults, SIGSEGV);
  ::pthread_sigmask(SIG_UNBLOCK, &faults, &blocked);
  if (sigsetjmp(after_unwinder_fault, 1) == 0) ::backtrace(addresses_.data(), static_cast<int>(addresses_.size()));
  ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
  ::sigaction(SIGSEGV, &before, nullptr);
}

std::vector<StackTrace::Frame> StackTrace::frames() const {
  const auto* const end = std::find(addresses_.begin(), addresses_.end(), nullptr);
  const auto* const signal = std::find(addresses_.begin(), end, signal_frame_);
  const auto* const first = signal == end ? addresses_.begin() : signal + 1;
  std::vector<Frame> frames;
  // All but the first are return addresses, which may lie in the next line or function.
  for (const auto* address = first; address != end; ++address) {
    frames.push_back(frame_at(static_cast<const char*>(*address) - (address == first ? 0 : 1)));
  }
  return frames;
}

}  // namespace hosting
