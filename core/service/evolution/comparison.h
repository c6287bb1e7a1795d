// core/service/evolution/comparison.h: the rules by which a build may differ from the stored schema (docs/service/changing.md).
//
// All functions are pure. Messages are compared by their fields' numbers, so a release may rename both. From format 2 on, the names
// show whether a number has got another meaning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/service/evolution/stored_schema.h"

namespace service::inline lockstep_internal {

struct BreakingChange {
  std::string change;
  std::string remedy;
};

// Several renames in a row can look like one move. So the rules about names are only for a cluster's current schema, and not for the earlier
// ones that a joining member meets in the log. A build that fits the current one fits those.
enum class SchemaAge : std::uint8_t { current, any };

// If there is none, the build reads all that the stored schema describes as it was written.
std::vector<BreakingChange> breaking_changes(const StoredSchema& stored, const StoredSchema& build, SchemaAge age = SchemaAge::current);
// Returns whether `build_type` reads every value of `stored_type` as it was written.
bool reads_type(const StoredSchema& stored, const std::string& stored_type, const StoredSchema& build, const std::string& build_type);

// Those of the breaking changes that concern declared migrations.
std::vector<BreakingChange> changes_of_migrations(const StoredSchema& stored, const StoredSchema& build);

// Changes that the rules allow, but that are seldom meant. No member refuses them.
std::vector<BreakingChange> doubtful_changes(const StoredSchema& stored, const StoredSchema& build);
// Those of them that may break the clients of the last release.
std::vector<BreakingChange> changes_for_clients(const StoredSchema& stored, const StoredSchema& build);

// The change of a build whose oldest_version() is above the version of the data.
BreakingChange too_old(std::uint64_t version, std::uint32_t oldest_version);

// The breaking changes as an error. A build that the schema lists has none, so that an operator can roll back to it.
base::Status check_fit(const StoredSchema& stored, const StoredSchema& build, SchemaAge age = SchemaAge::current);

// The schema to store when all members run this build at this version. Requires: check_fit() accepts the build.
StoredSchema merge_schemas(const StoredSchema& stored, const StoredSchema& build, std::uint32_t version);

// The schema to store while all members run a build whose own schema must wait. That build's rows may have its new fields and enum values,
// so no later build may give their numbers another meaning. All else stays, also the builds that may run.
StoredSchema with_fields_of(StoredSchema stored, const StoredSchema& build);
// The migrations in effect for which `next` has other options.
std::vector<std::string> migrations_with_new_options(const StoredSchema& stored, const StoredSchema& next);

// What is left of a schema that an operator replaces with that of a build which does not fit it: only the retired names.
StoredSchema retired_part(StoredSchema stored);

// A type as an author writes it.
std::string shown_type(const std::string& type);
// Whether a field of the second type reads all values of the first, and can hold more.
bool is_wider_field(std::string_view before, std::string_view after);
// Takes two types that are not messages, and returns the type that can hold all values of both. Returns nullopt if they differ in more than
// the widths of integers.
std::optional<std::string> wider_type(std::string_view one, std::string_view other);

// Whether a build's oldest_version() excludes a state. The versions through which a new cluster passes do not count.
inline bool is_too_old(std::uint64_t version, const StoredSchema* stored, const StoredSchema& declared) {
  return version > 0 && version < declared.oldest_version && (stored == nullptr || stored->oldest_version < declared.oldest_version);
}

}  // namespace service
