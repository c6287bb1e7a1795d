// core/service/leader/versions.h: the leader raises the service's version, and finishes what each version has begun.
//
// The version rises to the next one that has hooks, so each hook finds the state that it would find in a series of upgrades. It does not
// rise during a CORRUPT alarm, or while an index is incomplete or a hook is pending. From feature level 18 on, each step stores its schema,
// and waits until the tables that it drops have no obstacle (state/drops.h).
//
// A fill or a hook that has crashed runs again once its crashes are forgotten: with another build, or when the operator enables it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/cluster/level_monitor.h"
#include "core/service/request/call_context.h"
#include "core/service/state/drops.h"

namespace service::inline lockstep_internal {

// Both outlive the result.
node::AgreedLevel service_version(const CallContext& context, std::string_view path);

void log_version(const CallContext& context);

// The schema to store if all members run this build, and the cluster has this version.
StoredSchema schema_at(const Machine& machine, std::uint32_t version);
// The cluster has this build's version, and has stored its schema last.
bool has_own_schema(const Machine& machine);
// That of the next step towards this. nullopt if there is none, or if it must wait for anything but a drop.
std::optional<StoredSchema> next_schema(const Machine& machine);
std::optional<DropObstacle> drop_obstacle(const Machine& machine, const StoredSchema& next);
std::string schema_command(const Machine& machine, const StoredSchema& next);

// The indexes that a release without a stored schema has added without a new version. Writes ignore them.
std::vector<std::string> unstarted_indexes(const Machine& machine);

// The command that resumes a fill or runs a pending hook, if one of them can go on now.
std::optional<std::string> next_upgrade_command(const Machine& machine);

}  // namespace service
