// core/service/state/migrations.h: how far a declared migration (lockstep/migration.cc) has come, and whether this build agrees with it.
//
// Each error is the disk's.
#pragma once

#include <cstddef>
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
// The message for such a fault, or for one of a CopyComparison, with its remedy.
std::string changed_function_text(const MigrationDefinition& migration, const std::string& fault);

// Compares the target of a copy with what this build's function makes of the source.
class CopyComparison {
 public:
  // Both outlive it, and the state does not change meanwhile.
  static base::Result<CopyComparison> begin(Machine& machine, const MigrationDefinition& copy);

  // Whether it is a copy that writes follow.
  bool is_in_use() const { return is_in_use_; }
  // `key` is one of the source. Returns what is wrong with its copy, or an empty string. It ignores a row above the limit.
  base::Result<std::string> fault_at(const std::string& key, std::size_t row_bytes_max = SIZE_MAX);
  // The rows of the target that fault_at() has expected so far.
  std::uint64_t expected_count() const { return expected_count_; }

 private:
  CopyComparison(Machine& machine, const MigrationDefinition& copy) : machine_(&machine), copy_(&copy) {}

  Machine* machine_;
  const MigrationDefinition* copy_;
  bool is_in_use_ = false;
  std::optional<std::string> first_unvisited_;  // nullopt: the copy is complete
  std::uint64_t expected_count_ = 0;
};

}  // namespace service
