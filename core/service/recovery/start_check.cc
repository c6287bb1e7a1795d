#include "core/service/recovery/start_check.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "core/base/utf8.h"
#include "core/service/leader/versions.h"
#include "core/service/state/index_comparison.h"
#include "core/service/state/migrations.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

// The key at `position` of `count` equal steps through the table's range, but always one behind `previous`. A smaller table is read whole.
std::optional<std::string> sampled_key(const Tables& tables, TableId table, std::uint64_t position, std::uint64_t count,
                                       const std::string& previous) {
  using lockstep::detail::Seek;
  std::optional<std::string> first = tables.seek(table, {}, Seek::at_or_after);
  if (position == 0 || !first) return first;
  if (position == count) return std::nullopt;
  if (tables.size(table) <= count) return tables.seek(table, previous, Seek::after);

  const std::string last = *tables.seek(table, {}, Seek::last);
  std::string point(first->begin(), std::ranges::mismatch(*first, last).in1);
  const auto next_bytes = [&point](const std::string& key) {
    std::string bytes = key.substr(point.size(), sizeof(std::uint64_t));
    bytes.resize(sizeof(std::uint64_t));
    std::uint64_t number = 0;
    lockstep::detail::decode(bytes, number);
    return number;
  };
  const std::uint64_t step = (next_bytes(last) - next_bytes(*first)) / count;
  lockstep::detail::append_number(point, next_bytes(*first) + step * position);
  return tables.seek(table, std::max(point, previous), Seek::after);
}

}  // namespace

StartCheck::StartCheck(CallContext& context, std::function<void()> on_passed) : context_(context), on_passed_(std::move(on_passed)) {
  BuildCheck& check = context_.machine.build_check();
  check.begin();
  // A member applies only what its own WAL has.
  if (!context_.replica.log().contains(check.noted_entry())) check.forget_noted_entry();
  if (check.skipped().schema || check.skipped().replay || check.skipped().indexes) {
    context_.world.observer.log(io::Level::warn, "a flag --unsafe-skip-… turns off a check of this build; remove it before the next start");
  }
  retry_after({});
}

// These two functions return false if the turn has ended first.
bool StartCheck::sample_indexes() {
  Machine& machine = context_.machine;
  const std::vector<lockstep::detail::IndexDefinition>& indexes = machine.schema().definition().indexes;
  io::Slice slice(context_.loop.budget());
  for (; part_ < 2 * indexes.size(); ++part_, sampled_count_ = 0) {
    const lockstep::detail::IndexDefinition& index = indexes[part_ / 2];
    const TableId table = part_ % 2 == 0 ? index.table : index.entries;
    IndexComparison comparison(machine, index);
    for (; comparison.is_in_use(); ++sampled_count_) {
      if (!slice.take(io::Work::slice)) return false;
      const std::optional<std::string> key = sampled_key(machine.tables(), table, sampled_count_, context_.limits.sampled_keys, last_key_);
      if (!key) break;
      last_key_ = *key;
      // A damaged row says nothing about the build, and must not keep a member from starting. The next handler that reads it reports it.
      const std::string fault = comparison.fault_at(table, *key, context_.limits.sampled_row_bytes_max).value_or("");
      if (!fault.empty()) context_.index_faults.emplace(machine.tables().name(index.entries), base::to_valid_utf8(fault));
    }
  }
  return true;
}

bool StartCheck::sample_migrations() {
  Machine& machine = context_.machine;
  const lockstep::detail::Definition& definition = machine.schema().definition();
  const std::size_t first_part = 2 * definition.indexes.size();
  io::Slice slice(context_.loop.budget());
  for (; part_ < first_part + definition.migrations.size(); ++part_, sampled_count_ = 0) {
    const MigrationDefinition& migration = definition.migrations[part_ - first_part];
    const auto note = [&](const base::Result<std::string>& fault) {
      if (fault && !fault->empty()) changed_migration_ = changed_function_text(migration, base::to_valid_utf8(*fault));
    };
    base::Result<CopyComparison> comparison = CopyComparison::begin(machine, migration);
    for (; comparison && comparison->is_in_use(); ++sampled_count_) {
      if (!slice.take(io::Work::slice)) return false;
      const std::optional<std::string> key =
          sampled_key(machine.tables(), migration.source, sampled_count_, context_.limits.sampled_keys, last_key_);
      if (!key) break;
      last_key_ = *key;
      note(comparison->fault_at(*key, context_.limits.sampled_row_bytes_max));
    }
    note(fault_in_samples(machine, migration));
  }
  return true;
}

// The only member of a cluster needs no one's agreement, and its first clients expect the new methods.
bool StartCheck::is_about_to_upgrade() const {
  const Machine& machine = context_.machine;
  if (context_.replica.configuration().members.size() > 1 || context_.world.clock.now() >= serves_by_) return false;
  if (context_.is_below_floor()) return false;  // the level must rise first, and that follows this check
  const std::optional<StoredSchema> next = machine.is_founded() ? next_schema(machine) : std::nullopt;
  return next && !drop_obstacle(machine, *next);
}

void StartCheck::on_timer() {
  BuildCheck& check = context_.machine.build_check();
  const base::Duration poll_interval = context_.config.heartbeat_interval / 20;
  if (context_.is_stopped) return;
  if (check.is_replaying() || context_.machine.versions().too_old_version() != 0 || context_.replica.is_installing())
    return retry_after(poll_interval);

  if (!check.has_passed()) {
    if (!check.skipped().indexes && !(sample_indexes() && sample_migrations())) return retry_after({});
    // Unlike an index, no migration can have been wrong before this check existed, and a wrong one may destroy its input.
    if (!changed_migration_.empty()) return context_.failure.on_read_failed({base::Code::invalid, changed_migration_});
    for (const auto& [index, fault] : context_.index_faults) {
      std::string text = "the index \"" + index + "\" does not match its function in this build: ";
      text += fault + "; keep the function with which it was filled, or add an index with a new name and drop() this one";
      if (check.must_match_indexes()) {
        return context_.failure.on_read_failed(
            {base::Code::invalid, text + ". To run with wrong entries, pass --unsafe-skip-index-check once"});
      }
      context_.world.observer.log(io::Level::warn, text);
    }
    check.pass(!check.skipped().indexes && context_.index_faults.empty());
    context_.machine.versions().report_schema();
    serves_by_ = context_.world.clock.now() + 3 * context_.config.election_timeout;
    on_passed_();
  }
  if (serve_) is_about_to_upgrade() ? retry_after(poll_interval) : serve_();
}

}  // namespace service
