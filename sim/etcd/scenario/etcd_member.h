// sim/etcd/scenario/etcd_member.h: etcd's part of a simulated member process.
#pragma once

#include <cstdint>
#include <memory>

#include "core/etcd/config.h"
#include "sim/etcd/auth/auth_clients.h"
#include "sim/etcd/scenario/running_servers.h"
#include "sim/node/scenario/member_setup.h"
#include "sim/node/scenario/upgrades.h"

namespace sim::etcd::inline lockstep_internal {

// The feature levels (core/node/level.h). The oldest is that of the previous build.
Levels feature_levels();

// `users` is null in a run without users. It and `running` outlive the result.
std::unique_ptr<MemberSetup> set_up_etcd(::etcd::ServerConfig config, std::uint32_t machine, RunningServers& running, AuthClients* users);

}  // namespace sim::etcd
