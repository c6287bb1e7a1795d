// sim/service/scenario/members.h: the builds of a service that simulated members run.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "core/service/state/observers.h"
#include "sim/node/scenario/member_setup.h"
#include "sim/node/scenario/upgrades.h"
#include "sim/service/model/workload.h"
#include "sim/service/operators/wrong_build.h"
#include "sim/service/scenario/outside.h"
#include "sim/service/scenario/sizes.h"

namespace sim::service::inline lockstep_internal {

// What one process reports to its run.
struct MemberEvents {
  std::function<void()> on_damaged;  // as MemberSetup::on_damaged()
  ::service::ChangeObserver on_change;
  std::function<void(io::Disk& disk)> on_starting;
  std::function<void()> on_ended;
  // Is called before each handler, and works like HandlerBugs::strike().
  std::function<bool(const ::service::RunningHandler& handler, io::Disk& disk)> crashes;
  std::function<void(const ::service::RunningHandler& handler)> on_returned;
  std::function<void(Definition& definition)> plant;  // may be empty; changes the build's handlers
  ::service::AppliedNote* note = nullptr;             // its machine's; may be null
  std::shared_ptr<WrongBuild> wrong_build;            // null: the build is right
};

// The versions of the service. The oldest is the plan's kOldVersionSize, or that of the previous release, or else the one before the
// service's own. Its build is the earliest release that has the version, and claims no later one, and lacks the later methods.
Levels versions_of(const Workload& workload, const Plan& plan);
// The first version that a build can have.
std::uint32_t first_version_of(const Workload& workload);

// `version` is the oldest or the newest. Client N has a certificate with the name `cN`. `workload` outlives the result.
std::unique_ptr<MemberSetup> set_up_service(const Workload& workload, Settings settings, std::uint32_t version,
                                            std::unique_ptr<Outside> outside, MemberEvents events);

std::string caller_name(std::uint32_t client);

}  // namespace sim::service
