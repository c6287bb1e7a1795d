// sim/service/scenario.h: runs a lockstep::Service in the simulator, on the code of its daemon. This is not public API.
//
// One to seven members meet crashes, graceful stops, lost and corrupted disks, and network and clock faults. The engine's oracles check
// consensus and storage, and those of oracle.h check the service against its model.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <google/protobuf/message.h>

#include "core/base/time.h"
#include "lockstep/service.h"
#include "sim/plan/draft.h"
#include "sim/service/model.h"
#include "sim/tenant.h"

namespace sim::service {

// In some runs one member misses this much of the end of the faults, so that it needs a snapshot if clients write enough meanwhile.
inline constexpr base::Duration kLastPause = std::chrono::seconds(3);

// A call that depends on a response. The client makes it before its other lines.
struct FollowUp {
  base::Duration delay{};
  std::string line;  // call.h
};

struct Workload {
  std::string name;     // of the scenario, and of the oracle that checks responses
  std::string promise;  // what the service guarantees, for the report of a failure
  lockstep::ServiceFactory make_service;
  std::function<std::unique_ptr<Model>()> make_model;
  // Adds the clients' lines (call.h). `plan` has its members and faults already.
  std::function<void(const Plan& plan, Draft& draft)> draw;
  // Optional. Called with each successful response. `random` is a new random number each time.
  std::function<std::optional<FollowUp>(const google::protobuf::Message& request, const google::protobuf::Message& response,
                                        std::uint64_t random)>
      follow_up;
};

// Requires: service::validate() accepts the service.
std::unique_ptr<Scenario> make_scenario(Workload workload);

}  // namespace sim::service
