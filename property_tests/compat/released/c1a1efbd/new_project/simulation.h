// What simulated clients do, and what must hold. The simulator and the property test both run this.
#pragma once

#include <cstdint>

#include <lockstep/simulation.h>

#include "service.h"

namespace tally {

inline lockstep::Simulation<Counters> make_simulation() {
  lockstep::Simulation<Counters> simulation;

  // An action takes all its choices from `client`. Any call may fail because of a fault.
  simulation.action("add", 3, [](lockstep::TestClient& client) {
    AddRequest request;
    request.set_name(client.pick({"a", "b", "c"}));
    request.set_amount(client.chance(10) ? UINT64_MAX : client.between<std::uint64_t>(0, 9));
    const lockstep::Result<Counter> counter = client.call<Counter>("Add", request);
    if (counter) client.check(counter->value() >= request.amount(), "the counter includes the amount");
  });

  // Lockstep checks by itself that the responses are linearizable.
  simulation.action("get", 2, [](lockstep::TestClient& client) {
    GetRequest request;
    request.set_name(client.pick({"a", "b", "c"}));
    static_cast<void>(client.call<Counter>("Get", request));
  });

  simulation.always("every stored counter is positive", [](const Counters& counters) {
    for (const auto& [name, value] : counters.values) {
      if (value == 0) return false;
    }
    return true;
  });

  return simulation;
}

}  // namespace tally
