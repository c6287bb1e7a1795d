// sim/node/client/wait_reporter.h: passes the waits of one client to the oracle of steady progress.
#pragma once

#include <cstdint>

#include "sim/oracles/client_wait.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

struct WaitReporter {
  Machines* machines = nullptr;  // null: no oracle judges the waits
  std::uint32_t client = 0;
  std::uint32_t first_member = 0;  // the member of the client's first server, if the client knows only some of them

  // `wait.member` is the number of a server in the client's own list.
  void report(ClientWait wait) const {
    wait.client = client;
    wait.member += first_member;
    if (machines != nullptr) machines->on_waited(wait);
  }
};

}  // namespace sim
