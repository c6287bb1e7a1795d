#include "core/service/state/migrations.h"

#include <string_view>
#include <utility>
#include <variant>

#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/service/engine/fill.h"
#include "core/service/state/deadlines.h"

namespace service::inline lockstep_internal {

namespace {

using lockstep::detail::kFillCompleteRow;

std::string migrated_row_text(const Machine& machine, TableId table, std::string_view key) {
  const lockstep::detail::TableDefinition& own = machine.schema().definition().tables[table];
  return own.name + "[" + own.key_text(key) + "]";
}

lockstep::detail::FieldOrder field_order_of(const Machine& machine) {
  const EarlierRules* const earlier = machine.state().earlier();
  return earlier != nullptr ? earlier->field_order() : lockstep::detail::FieldOrder::by_number;
}

RunningHandler function_for(const Machine& machine, const MigrationDefinition& migration, std::string_view key) {
  return {
      .kind = "migration", .name = migration.name, .key = key, .key_text = machine.schema().definition().tables[migration.source].key_text};
}

}  // namespace

base::Result<std::optional<MigrationProgress>> progress_of(Machine& machine, const MigrationDefinition& migration) {
  if (!machine.state().has_effect(migration)) return std::nullopt;
  const bool is_complete = machine.tables().contains(migration.state, kFillCompleteRow);
  const base::Result<std::optional<std::string_view>> row =
      machine.row(migration.state, is_complete ? kFillCompleteRow : lockstep::detail::kFillProgressRow);
  if (!row) return base::fail(row.error());
  return lockstep::detail::decode_progress(row->value_or("")).value_or(MigrationProgress());
}

std::string to_text(const lockstep::detail::MigrationCounts& counts) {
  return base::format("{} rows read, {} written, {} omitted", counts.read, counts.written, counts.omitted);
}

base::Result<std::string> why_stopped(Machine& machine, const MigrationDefinition& migration) {
  const std::string& task = machine.tables().name(migration.fill);
  for (const Deadline& parked : first_parked(machine.schema(), machine.tables())) {
    if (parked.table != task || parked.reason != kParkedAfterError) continue;
    const base::Result<std::optional<lockstep::detail::Outcome>> outcome = machine.handlers().try_step(migration.fill);
    if (!outcome) return base::fail(outcome.error());
    if (!*outcome) break;
    const auto* const error = std::get_if<lockstep::Error>(&**outcome);
    return error != nullptr ? error->message : "a step has failed, but would succeed on this member now";
  }

  const base::Result<std::optional<MigrationProgress>> progress = progress_of(machine, migration);
  if (!progress) return base::fail(progress.error());
  const MigrationProgress next = progress->value_or(MigrationProgress());
  const std::optional<std::string> key = machine.tables().seek(migration.source, next.next_key, lockstep::detail::Seek::at_or_after);
  return "a step has crashed" +
         (key ? " within " + std::to_string(next.step_rows) + " rows from " + migrated_row_text(machine, migration.source, *key) +
                    "; `upgrade check` on a backup names the row"
              : "");
}

base::Result<std::string> fault_in_samples(Machine& machine, const MigrationDefinition& migration) {
  using lockstep::detail::kSampleRowPrefix;
  using lockstep::detail::Seek;
  if (!machine.state().has_effect(migration)) return "";
  const Tables& tables = machine.tables();
  auto row = tables.seek(migration.state, kSampleRowPrefix, Seek::at_or_after);
  for (; row && row->starts_with(kSampleRowPrefix); row = tables.seek(migration.state, *row, Seek::after)) {
    const std::string key = row->substr(kSampleRowPrefix.size());
    const base::Result<std::optional<std::string_view>> sample = machine.row(migration.state, *row);
    if (!sample) return base::fail(sample.error());
    const WatchedHandler watched(machine.handlers().watch().get(), function_for(machine, migration, key));
    if (!matches_sample(migration, key, sample->value_or(""), field_order_of(machine)))
      return "it has done something else with the row " + migrated_row_text(machine, migration.source, key);
  }
  return "";
}

std::string changed_function_text(const MigrationDefinition& migration, const std::string& fault) {
  const std::string remedy = migration.is_rewrite ? "correct its results with a rewrite in the next version"
                                                  : "let the next version drop() its target and add another copy";
  return "the migration \"" + migration.name + "\" does not match its function in this build: " + fault +
         "; keep the function with which it has begun. Give rows for which that throws to or_else(), or " + remedy;
}

base::Result<std::string> fault_in_copy(Machine& machine, const MigrationDefinition& copy, const std::string& key,
                                        std::optional<std::uint64_t>& key_sum) {
  const base::Result<std::optional<std::string_view>> value = machine.row(copy.source, key);
  if (!value) return base::fail(value.error());

  lockstep::detail::EncodedRows expected;
  std::optional<lockstep::Error> error;
  {
    const WatchedHandler watched(machine.handlers().watch().get(), function_for(machine, copy, key));
    error = convert_row(copy, copy.declared.fallback_count, key, value->value_or(""), field_order_of(machine), expected);
  }
  // After a rollback, a number may be too wide for this build. That says nothing about its function.
  if (error && error->code != lockstep::Code::data_loss) return "it throws for the row " + migrated_row_text(machine, copy.source, key);
  if (error) key_sum.reset();

  for (const auto& [copied_key, copied_value] : expected) {
    if (key_sum) *key_sum += base::hash64(copied_key);
    const base::Result<std::optional<std::string_view>> stored = machine.row(copy.target, copied_key);
    if (!stored) return base::fail(stored.error());
    if (*stored != copied_value) return "it has copied the row " + migrated_row_text(machine, copy.source, key) + " in another way";
  }
  return "";
}

}  // namespace service
