#include "apps/lib/hosting/daemon/process/memory_lock.h"

#include <linux/capability.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>

#include "io/real/errors.h"

namespace hosting::inline lockstep_internal {
namespace {

// A process with CAP_IPC_LOCK is exempt from RLIMIT_MEMLOCK.
bool has_no_limit() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> data{};
  return ::syscall(SYS_capget, &header, data.data()) == 0 && (data[0].effective & (1U << CAP_IPC_LOCK)) != 0;
}

}  // namespace

base::Status lock_memory() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_MEMLOCK, &limit) == 0 && limit.rlim_max != RLIM_INFINITY && !has_no_limit()) {
    return base::fail(base::Code::invalid, "--memory-mlock: this process may lock only " + std::to_string(limit.rlim_max) +
                                               " bytes; lift the limit (ulimit -l unlimited, LimitMEMLOCK=infinity), or remove the flag");
  }
  limit.rlim_cur = limit.rlim_max;
  static_cast<void>(::setrlimit(RLIMIT_MEMLOCK, &limit));
  // With MCL_ONFAULT, memory that is only reserved, such as most of a thread's stack, takes no RAM until it is used.
  if (::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0) return {};
  return base::fail(io::real::error_of(errno, "--memory-mlock: cannot lock the memory; remove the flag"));
}

}  // namespace hosting
