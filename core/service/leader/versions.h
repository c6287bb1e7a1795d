// core/service/leader/versions.h: the leader raises the service's version, and finishes what each version has begun.
//
// The version rises to the next one that has hooks, and only when all that the current one has begun is finished: its hooks, its fills and
// migrations, and the tasks that its hooks have started. So each hook finds the state that it would find in a series of upgrades. Only a
// new cluster runs all hooks before any task. The version does not rise during a CORRUPT alarm. Each step stores
// its schema, and waits until the tables that it drops have no obstacle (state/drops.h).
//
// A fill or a hook that has crashed runs again once its crashes are forgotten: with another build, or when the operator enables it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/upgrade.pb.h"
#include "core/node/cluster/founding.h"
#include "core/service/request/call_context.h"
#include "core/service/state/drops.h"

namespace service::inline lockstep_internal {

// Both outlive the result.
node::AgreedLevel service_version(const CallContext& context, std::string_view path);

void log_version(const CallContext& context);

// This member keeps a running cluster from taking its version or its schema. Once the first of several steps to its build is taken,
// it no longer does.
bool holds_version(const CallContext& context);
void describe_upgrade(const CallContext& context, lockstep::UpgradeStatus& status);

// The tables whose tasks the next version waits for.
std::vector<std::string> awaited_tasks(const Machine& machine);
// Lets it begin without the tasks `name`.
std::string ignore_tasks_command(const Machine& machine, std::string_view name);

// The schema to store if all members run this build, and the cluster has this version.
StoredSchema schema_at(const Machine& machine, std::uint32_t version);
// The cluster has this build's version, and has stored its schema last.
bool has_own_schema(const Machine& machine);
// That of the next step towards this. nullopt if there is none.
std::optional<StoredSchema> planned_schema(const Machine& machine);
// Likewise, but also nullopt if the step must wait for anything but a drop. Meanwhile it stores only new options of a migration.
std::optional<StoredSchema> next_schema(const Machine& machine);
// The schema to store while this build serves without a step. nullopt if the stored one knows all of its fields.
std::optional<StoredSchema> schema_with_own_fields(const Machine& machine);
std::optional<DropObstacle> drop_obstacle(const Machine& machine, const StoredSchema& next);
std::string schema_command(const Machine& machine, const StoredSchema& next);

// The indexes that a release without a stored schema has added without a new version. Writes ignore them.
std::vector<std::string> unstarted_indexes(const Machine& machine);

// The command that resumes a fill or runs a pending hook, if one of them can go on now.
std::optional<std::string> next_upgrade_command(const Machine& machine);

}  // namespace service
