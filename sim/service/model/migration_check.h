// sim/service/model/migration_check.h: compares the tables of a service's declared migrations with what their functions give.
//
// It works on whole tables, and shares with core/service/engine/migration.cc only the call of the functions, and the format of `$NAME.state`.
#pragma once

#include <cstdint>
#include <string>

#include "sim/service/model/execution.h"
#include "sim/service/model/rows.h"

namespace sim::service::inline lockstep_internal {

using lockstep::detail::MigrationDefinition;

// The cluster has a version in which the migration has an effect, and that has not visited all rows.
bool is_unfinished(const Definition& definition, const MigrationDefinition& migration, const Tables& tables, std::uint32_t version);
// The next version drops the copy's target, and keeps its source.
bool is_abandoned(const Definition& definition, const MigrationDefinition& migration);
// Returns null unless the table is the task of a migration.
const MigrationDefinition* migration_of_task(const Definition& definition, const std::string& table);

// Each table that an unfinished rewrite changes, with all of its rows in the new form.
Tables rewritten_tables(const Definition& definition, const Tables& tables, std::uint32_t version);

// Returns what is wrong, or an empty string. Handlers must see the rows of `rewritten` in those tables. It leaves `tables` as they were.
std::string check_migrations(lockstep::Service& service, Tables& tables, const Moment& moment, const Tables& rewritten);

}  // namespace sim::service
