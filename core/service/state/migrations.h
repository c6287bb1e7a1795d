// core/service/state/migrations.h: how far a declared migration (core/service/engine/migration.cc) has come, and whether this build agrees with it.
//
// Each error is the disk's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/service/state/machine.h"
#include "lockstep/migration.h"

namespace service::inline lockstep_internal {

using lockstep::detail::MigrationDefinition;
using lockstep::detail::MigrationProgress;

// Returns nullopt unless the cluster's version is one in which the migration has an effect.
base::Result<std::optional<MigrationProgress>> progress_of(Machine& machine, const MigrationDefinition& migration);
// Such as `12 rows read, 10 written, 2 omitted`.
std::string to_text(const lockstep::detail::MigrationCounts& counts);

// Names the row at which a step has failed. No member stores the error, so this one tries the step again, unless that has crashed.
base::Result<std::string> why_stopped(Machine& machine, const MigrationDefinition& migration);

// Returns what this build's functions do differently with a row that the migration has kept as a sample, or an empty string.
base::Result<std::string> fault_in_samples(Machine& machine, const MigrationDefinition& migration);
// The message for such a fault, or for one in a copy, with its remedy.
std::string changed_function_text(const MigrationDefinition& migration, const std::string& fault);

// Compares the target of a copy with what this build's function makes of the source's row `key`, which the copy has visited. Returns what
// is wrong, or an empty string. It adds the hashes of the row's keys in the target to `key_sum`, or resets that if it cannot know them.
base::Result<std::string> fault_in_copy(Machine& machine, const MigrationDefinition& copy, const std::string& key,
                                        std::optional<std::uint64_t>& key_sum);

}  // namespace service
