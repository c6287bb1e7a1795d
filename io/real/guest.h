// io/real/guest.h: what a world needs to know if its process belongs to another program.
#pragma once

#include <csignal>
#include <memory>

namespace io::real::inline lockstep_internal {

struct Guest {
  // The signal mask for the threads of Workers::call(). If the program blocks a signal to wait for it, no thread of ours may take it.
  sigset_t call_mask{};
  // Each such call owns this until its function has returned and is destroyed.
  std::shared_ptr<void> call_token;
};

}  // namespace io::real
