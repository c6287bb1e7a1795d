// core/service/leader/versions.h: the leader raises the service's version, and finishes what each version has begun.
//
// The version rises to the next one that has hooks, so each hook finds the state that it would find in a series of upgrades. It does not
// rise during a CORRUPT alarm, or while an index is incomplete or a hook is pending.
//
// A fill or a hook that has crashed runs again once its crashes are forgotten: with another build, or when the operator enables it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/node/cluster/level_monitor.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

// Both outlive the result.
node::AgreedLevel service_version(const CallContext& context, std::string_view path);

// The command that resumes a fill or runs a pending hook, if one of them can go on now.
std::optional<std::string> next_upgrade_command(const Machine& machine);

}  // namespace service
