#include "core/service/state/kept_indexes.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/base/utf8.h"
#include "io/slice.h"
#include "io/work_list.h"
#include "lockstep/migration.h"

namespace service::inline lockstep_internal {

KeptIndexCheck::KeptIndexCheck(io::Budget& budget, State& state, OutcomeApplier& applier, HandlerRunner& handlers,
                               const CrashCounter& crashes)
    : budget_(budget), state_(state), applier_(applier), handlers_(handlers), crashes_(crashes) {}

bool KeptIndexCheck::has_rows_left() const {
  return std::ranges::any_of(scans_, [](const auto& one) { return one.second.has_rows_left(); });
}

bool KeptIndexCheck::delays_upgrade() const {
  return std::ranges::any_of(scans_, [](const auto& one) { return one.second.next_key || !one.second.fault.empty(); });
}

bool KeptIndexCheck::has_claims() const {
  return std::ranges::any_of(state_.definition().migrations, [this](const MigrationDefinition& rewrite) {
    return rewrite.declared.keeps_indexes && state_.header().version <= rewrite.since;
  });
}

// Returns null unless the rewrite is running.
const lockstep::detail::MigrationOptions* KeptIndexCheck::running_options(const MigrationDefinition& rewrite) const {
  if (state_.header().version != rewrite.since || state_.tables().contains(rewrite.state, lockstep::detail::kFillCompleteRow))
    return nullptr;
  const StoredTable* const stored = state_.binding_schema() != nullptr ? state_.binding_schema()->find(rewrite.name) : nullptr;
  return stored != nullptr ? &stored->options : nullptr;
}

bool KeptIndexCheck::is_due(const MigrationDefinition& rewrite) const {
  const std::uint64_t version = state_.header().version;
  if (!rewrite.declared.keeps_indexes || version > rewrite.since) return false;
  if (version == rewrite.since) {
    const lockstep::detail::MigrationOptions* const agreed = running_options(rewrite);
    return agreed != nullptr && *agreed != rewrite.declared;
  }
  // Until the work of the earlier versions is done, the rows may have another form than the function expects.
  const auto comes_first = [&](const lockstep::detail::Hook& hook) { return version < hook.version && hook.version < rewrite.since; };
  return std::ranges::none_of(state_.definition().hooks, comes_first) && std::ranges::none_of(state_.incomplete_fills(), &Fill::is_needed);
}

void KeptIndexCheck::on_changed(TableId table, std::string_view key) {
  for (auto& [position, scan] : scans_) {
    if (state_.definition().migrations[position].source != table || !scan.fault.empty()) continue;
    if (!scan.next_key || key < *scan.next_key) scan.changed_keys.emplace(key);
  }
}

base::Result<bool> KeptIndexCheck::advance() {
  io::Slice slice(budget_, state_.limits().comparison_slice_steps);
  bool holds = true;
  for (std::size_t position = 0; position < state_.definition().migrations.size(); ++position) {
    const MigrationDefinition& rewrite = state_.definition().migrations[position];
    if (!is_due(rewrite)) {
      scans_.erase(position);
      continue;
    }
    applier_.set_key_observer([this](TableId table, std::string_view key) { on_changed(table, key); });
    Scan& scan = scans_[position];
    if (!scan.fault.empty()) {
      const base::Result<std::string> fault = fault_at(rewrite, scan.wrong_key);
      if (!fault) return base::fail(fault.error());
      if (fault->empty()) scan = {};
    }
    // A step costs less than the write of a row, so the scan keeps up with the changes.
    while (scan.has_rows_left() && slice.take(io::Work::operation)) {
      if (const base::Status visited = visit_next(rewrite, scan); !visited) return base::fail(visited.error());
    }
    holds = holds && scan.fault.empty() && !scan.has_rows_left();
  }
  if (scans_.empty()) applier_.set_key_observer({});
  return holds;
}

// The changed rows come first, so that few of them are waiting.
base::Status KeptIndexCheck::visit_next(const MigrationDefinition& rewrite, Scan& scan) {
  const bool is_changed = !scan.changed_keys.empty();
  const std::optional<std::string> key =
      is_changed ? *scan.changed_keys.begin()
                 : state_.tables().seek(rewrite.source, scan.next_key.value_or(""), lockstep::detail::Seek::at_or_after);
  if (!key) {
    scan.next_key.reset();
    return {};
  }
  base::Result<std::string> fault = fault_at(rewrite, *key);
  if (!fault) return base::fail(fault.error());

  if (!fault->empty()) scan = {.next_key = {}, .changed_keys = {}, .wrong_key = *key, .fault = std::move(*fault)};
  else if (is_changed) scan.changed_keys.erase(scan.changed_keys.begin());
  else scan.next_key = *key + '\0';
  return {};
}

// See the invariants in core/service/engine/migration.cc.
base::Result<bool> KeptIndexCheck::has_old_form(const MigrationDefinition& rewrite, const std::string& key) {
  if (state_.header().version < rewrite.since) return true;
  if (state_.tables().contains(rewrite.state, std::string(lockstep::detail::kRewrittenRowPrefix) + key)) return false;
  const base::Result<std::optional<std::string_view>> row = state_.tables().get(rewrite.state, lockstep::detail::kFillProgressRow);
  if (!row) return base::fail(row.error());
  return key >= lockstep::detail::decode_progress(row->value_or("")).value_or(lockstep::detail::MigrationProgress()).next_key;
}

base::Result<std::string> KeptIndexCheck::fault_in_edit(TableId table, const std::string& key, const std::string& value) {
  for (const MigrationDefinition& rewrite : state_.definition().migrations) {
    const lockstep::detail::MigrationOptions* const agreed = rewrite.source == table ? running_options(rewrite) : nullptr;
    if (agreed != nullptr && agreed->keeps_indexes) return fault_in(rewrite, key, value);
  }
  return "";
}

base::Result<std::string> KeptIndexCheck::fault_at(const MigrationDefinition& rewrite, const std::string& key) {
  const base::Result<std::optional<std::string_view>> row = state_.tables().get(rewrite.source, key);
  if (!row) return base::fail(row.error());
  return *row ? fault_in(rewrite, key, std::string(**row)) : "";
}

base::Result<std::string> KeptIndexCheck::fault_in(const MigrationDefinition& rewrite, const std::string& key, const std::string& value) {
  const base::Result<bool> is_old = has_old_form(rewrite, key);
  if (!is_old) return base::fail(is_old.error());
  if (!*is_old) return "";
  budget_.pay(io::Work::row_copied, 2);
  budget_.pay(io::Work::kilobyte, value.size() / 1024);

  const lockstep::detail::TableDefinition& table = state_.definition().tables[rewrite.source];
  const std::string& task = state_.tables().name(rewrite.fill);
  const auto text = [&](const std::string& what, const std::string& remedy) {
    return base::to_valid_utf8("the migration \"" + rewrite.name + "\" has keeps_indexes(), but " + what + "; " + remedy);
  };
  // All members scan at the same time, so a function that crashes must not end them again and again. This is what a trial of a step does.
  if (!crashes_.may_run_outside_log(task, HandlerRole::gauge))
    return text("its check has crashed", "`upgrade check` on a backup names the row. Run a fixed build on all members");

  std::string index;
  const base::Result<lockstep::detail::Outcome> outcome =
      handlers_.inspect({.kind = "trial", .name = task, .key = key, .key_text = table.key_text, .role = HandlerRole::gauge},
                        [&](const lockstep::Read& /*at*/) { index = changed_index(rewrite, key, value); });
  if (!outcome) return base::fail(outcome.error());
  const auto* const error = std::get_if<lockstep::Error>(&*outcome);
  if (error == nullptr && index.empty()) return "";

  const std::string row_text = table.name + "[" + table.key_text(key) + "]";
  return text(error != nullptr ? "the function of an index fails for the row " + row_text + ": " + error->message
                               : "it gives the row " + row_text + " another key in the index \"" + index + "\"",
              "change that row, or run a build without keeps_indexes()");
}

// Returns the name of an index in which the row would get another key, or an empty string.
std::string KeptIndexCheck::changed_index(const MigrationDefinition& rewrite, const std::string& key, const std::string& value) const {
  const lockstep::detail::Definition& definition = state_.definition();
  const lockstep::detail::FieldOrder order =
      state_.earlier() != nullptr ? state_.earlier()->field_order() : lockstep::detail::FieldOrder::by_number;
  lockstep::detail::EncodedRows converted;
  // No handler sees a row for which the rewrite throws.
  if (lockstep::detail::convert_row(rewrite, rewrite.declared.fallback_count, key, value, order, converted)) return "";

  for (const std::size_t position : definition.tables[rewrite.source].indexes) {
    const lockstep::detail::IndexDefinition& index = definition.indexes[position];
    const lockstep::detail::TableDefinition& entries = definition.tables[index.entries];
    if (index.since > rewrite.since || entries.dropped_since <= rewrite.since) continue;
    if (index.prefix_of(converted.front().second) != index.prefix_of(value)) return entries.name;
  }
  return "";
}

}  // namespace service
