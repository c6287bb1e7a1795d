// A migration is a fill (fill.h) that converts rows. The cluster's version and its table of state give its stage:
//
//   planned    The version is below `since`. It has no rows, so builds with and without it store the same.
//   running    The row `fill` names the next key. Without that row no key has been visited.
//   complete   The row `complete` has the counts. All keys are visited.
//   ended      The version has reached end_version(), and the leader erases its internal tables.
//
// Invariants while it runs or is complete:
//   - The target of a copy consists exactly of the converted rows of the visited keys. Each write of a visited key keeps that true.
//   - The row of a rewrite is in its new form exactly if its key is visited or *marked*. A handler's put marks a key that is not visited,
//     and the fill removes each mark when it passes. So each row is converted once, and only if no handler has replaced it.
//
// Handlers run the author's functions too, so all members must agree on those at each entry. So only the options of the stored schema
// count, and the fill keeps *samples*: rows whose result no table shows, against which a starting member checks its functions.
//
// The functions here are part of the replicated rules (docs/formats/service.md).
#include "lockstep/migration.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <variant>

#include "core/service/engine/fill.h"
#include "lockstep/scan.h"

namespace lockstep::detail {

namespace {

constexpr std::string_view kLibraryPrefix = "lockstep: ";

using StoredProgress = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t, std::string>;
// The fallbacks in effect, whether all of those functions throw, the row's value, and the values that it has become.
using StoredSample = std::tuple<std::uint64_t, bool, std::string, std::string>;

constexpr std::uint64_t kSamplesMax = 32;  // apart from the rows at which the fill has stopped
constexpr std::size_t kSampleBytesMax = 16U << 10U;

std::string encode_progress(const MigrationProgress& progress) {
  const MigrationCounts& counts = progress.counts;
  return encode(StoredProgress(counts.read, counts.written, counts.omitted, progress.step_rows, progress.sample_count, progress.next_key));
}

std::string mark_of(std::string_view key) { return std::string(kRewrittenRowPrefix).append(key); }

std::string sample_of(std::string_view key) { return std::string(kSampleRowPrefix).append(key); }

std::string values_of(const EncodedRows& rows) {
  std::string values;
  for (const auto& row : rows) Encoding<std::string>::append(values, row.second, false);
  return values;
}

std::size_t size_of(const EncodedRows& rows) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : rows) bytes += key.size() + value.size();
  return bytes;
}

// Both are sorted.
EncodedRows without(const EncodedRows& all, const EncodedRows& others) {
  EncodedRows rest;
  std::ranges::set_difference(all, others, std::back_inserter(rest));
  return rest;
}

// One migration, as the running handler sees it.
class Migration {
 public:
  Migration(const Definition& definition, std::size_t position)
      : definition_(definition),
        own_(definition.migrations[position]),
        agreed_(definition.run.agreed[position]),
        rows_(*definition.run.rows) {}

  const MigrationDefinition* operator->() const { return &own_; }
  const MigrationOptions& agreed() const { return agreed_; }

  bool has_begun() const { return rows_.at->version >= own_.since; }
  bool has_ended() const { return rows_.at->version >= end_version(definition_, own_); }
  bool is_complete() const { return rows_.contains(own_.state, kFillCompleteRow); }
  bool is_running() const { return has_begun() && !has_ended() && !is_complete(); }
  // Whether a rewrite has not converted the row yet. Requires: it is running.
  bool has_old_form(std::string_view key) const { return key >= progress().next_key && !rows_.contains(own_.state, mark_of(key)); }
  void wait() const { rows_.interrupt(Wait{completion_of(own_.name)}); }
  // A duplicate key is a handler's ordinary error, as in a unique index. The others are the library's.
  void refuse(Code code, const std::string& why) const {
    rows_.interrupt(Error{code, std::string(code == Code::already_exists ? "" : kLibraryPrefix) + subject() + why});
  }

  void begin() const;
  void visit_some() const;
  std::optional<std::string_view> read_converted(std::string_view key) const;
  void follow_in_copy(std::string_view key, std::optional<std::string_view> value) const;
  void follow_in_rewrite(std::string_view key, bool is_put) const;
  // No part of an erased row may stay behind.
  void erase_sample(std::string_view key) const { rows_.erase(own_.state, sample_of(key)); }

 private:
  std::string subject() const { return "the migration \"" + own_.name + "\" "; }
  std::string row_text(TableId table, std::string_view key) const {
    return definition_.tables[table].name + "[" + definition_.tables[table].key_text(key) + "]";
  }
  MigrationProgress progress() const;
  EncodedRows convert(std::string_view key, std::string_view value) const;
  void change_target(std::string_view key, std::optional<std::string_view> value) const;
  void add_to_target(const EncodedRows& added) const;
  bool rewrite(const std::string& key, const std::string& before, const std::string& after) const;
  bool has_rival(const IndexDefinition& index, const std::string& prefix, const std::string& key) const;
  bool add_sample(const std::string& key, const std::string& value, const EncodedRows* converted) const;
  std::optional<std::size_t> visit(const std::string& key, MigrationProgress& state, bool& has_sampled) const;
  void finish(const MigrationProgress& state) const;
  void check_index(const IndexDefinition& index, const std::string& key, std::string_view before, std::string_view after) const;
  void name_row(const std::string& key, Error& error) const;

  const Definition& definition_;
  const MigrationDefinition& own_;
  const MigrationOptions& agreed_;
  Rows& rows_;
};

MigrationProgress Migration::progress() const {
  const std::optional<std::string_view> row = read_row(rows_, own_.state, kFillProgressRow);
  const std::optional<MigrationProgress> stored = row ? decode_progress(*row) : MigrationProgress();
  if (!stored) rows_.on_undecodable(own_.state);
  return stored.value_or(MigrationProgress());
}

// Returns no rows if it has interrupted the handler.
EncodedRows Migration::convert(std::string_view key, std::string_view value) const {
  EncodedRows converted;
  std::optional<Error> error = convert_row(own_, agreed_.fallback_count, key, value, definition_.run.field_order, converted);
  if (!error) return converted;
  if (error->code == Code::data_loss) rows_.on_undecodable(own_.source);

  // The text of an exception may differ between builds, and only an error that begins with it is stored without it.
  error->message += " (in the function of the migration \"" + own_.name + "\")";
  if (agreed_.fallback_count < own_.declared.fallback_count) error->message += kAwaitsFallbackText;
  rows_.interrupt(std::move(*error));
  return {};
}

// --- a copy -------------------------------------------------------------------------------------------

// The target may be the source of a later copy.
void Migration::change_target(std::string_view key, std::optional<std::string_view> value) const {
  for (const std::size_t position : definition_.tables[own_.target].migrations) {
    const Migration next(definition_, position);
    if (!next->is_rewrite && next->source == own_.target) next.follow_in_copy(key, value);
  }
  update_indexes(definition_, own_.target, key, value);
  if (value) rows_.put(own_.target, key, *value);
  else rows_.erase(own_.target, key);
}

void Migration::add_to_target(const EncodedRows& added) const {
  for (const auto& [key, value] : added) {
    if (rows_.contains(own_.target, key)) return refuse(Code::already_exists, "gives two rows the key " + row_text(own_.target, key));
    change_target(key, value);
  }
}

void Migration::follow_in_copy(std::string_view key, std::optional<std::string_view> value) const {
  if (!has_begun() || has_ended() || (!is_complete() && key >= progress().next_key)) return;
  const std::optional<std::string_view> stored = read_row(rows_, own_.source, key);
  EncodedRows before = stored ? convert(key, *stored) : EncodedRows();
  EncodedRows after = value ? convert(key, *value) : EncodedRows();
  if (rows_.interruption) return;

  std::ranges::sort(before);
  std::ranges::sort(after);
  for (const auto& [old_key, old_value] : without(before, after)) {
    if (!rows_.contains(own_.target, old_key)) {
      return refuse(Code::internal, "has not written " + row_text(own_.target, old_key) + ", so its function has changed; restore that");
    }
    change_target(old_key, std::nullopt);
  }
  add_to_target(without(after, before));
}

// --- a rewrite ----------------------------------------------------------------------------------------

std::optional<std::string_view> Migration::read_converted(std::string_view key) const {
  const std::optional<std::string_view> stored = read_row(rows_, own_.source, key);
  if (!stored) return std::nullopt;
  EncodedRows converted = convert(key, *stored);
  if (converted.empty() && definition_.reads_may_throw) leave_handler();
  definition_.run.converted_row = converted.empty() ? std::string() : std::move(converted.front().second);
  return definition_.run.converted_row;
}

// While the keys of a unique index are of two forms, no put can be checked against them.
void Migration::follow_in_rewrite(std::string_view key, bool is_put) const {
  if (!is_running()) return;
  const auto is_unique = [this](std::size_t position) {
    const IndexDefinition& index = definition_.indexes[position];
    return index.is_unique && is_index_in_use(definition_, index);
  };
  if (is_put && !agreed_.keeps_indexes && std::ranges::any_of(definition_.tables[own_.source].indexes, is_unique)) return wait();

  if (!is_put) rows_.erase(own_.state, mark_of(key));
  else if (has_old_form(key)) rows_.put(own_.state, mark_of(key), {});
}

// Whether another row has this key in the index, and keeps it. A row that has its old form may only have it until its turn.
bool Migration::has_rival(const IndexDefinition& index, const std::string& prefix, const std::string& key) const {
  const KeyRange entries = KeyRange::with_prefix(prefix);
  for (auto entry = entries.next(rows_, index.entries, std::nullopt); entry; entry = entries.next(rows_, index.entries, entry)) {
    const std::string other = entry->substr(prefix.size());
    if (other < key || rows_.contains(own_.state, mark_of(other))) return true;
    const EncodedRows converted = convert(other, read_row(rows_, own_.source, other).value_or(""));
    if (!converted.empty() && index.prefix_of(converted.front().second) == prefix) return true;
  }
  return false;
}

void Migration::check_index(const IndexDefinition& index, const std::string& key, std::string_view before, std::string_view after) const {
  const std::string& name = definition_.tables[index.entries].name;
  const std::optional<std::string> prefix = index.prefix_of(after);
  if (prefix == index.prefix_of(before)) return;
  if (agreed_.keeps_indexes) refuse(Code::internal, "has keeps_indexes(), but changes a key in the index \"" + name + "\"");
  else if (index.is_unique && prefix && has_rival(index, *prefix, key))
    refuse(Code::already_exists, "gives two rows the same key in the index \"" + name + "\"");
}

// Returns whether it has changed the row.
bool Migration::rewrite(const std::string& key, const std::string& before, const std::string& after) const {
  if (after == before) return false;
  for (const std::size_t position : definition_.tables[own_.source].indexes) {
    if (is_index_in_use(definition_, definition_.indexes[position])) check_index(definition_.indexes[position], key, before, after);
  }
  update_indexes(definition_, own_.source, key, after, Uniqueness::unchecked);
  rows_.put(own_.source, key, after);
  return true;
}

// --- the fill -----------------------------------------------------------------------------------------

void Migration::begin() const {
  if (!is_running() || rows_.size(own_.fill) > 0) return;
  if (rows_.size(own_.source) == 0) complete_fill(rows_, own_.state, own_.name, encode_progress(progress()));
  else continue_fill(rows_, own_.state, encode_progress(progress()));
}

void Migration::name_row(const std::string& key, Error& error) const {
  std::string why = error.message;
  if (why.starts_with(kLibraryPrefix)) why.erase(0, kLibraryPrefix.size());
  if (why.starts_with(subject())) why.replace(0, subject().size(), "it ");
  error.message = subject() + "cannot take the row " + row_text(own_.source, key) + ", because " + why;
}

// `converted` is null if the functions throw. Returns false if the sample is too large, or is stored already.
bool Migration::add_sample(const std::string& key, const std::string& value, const EncodedRows* converted) const {
  const std::string values = converted != nullptr ? values_of(*converted) : "";
  if (key.size() + value.size() + values.size() > kSampleBytesMax) return false;
  const std::string sample = encode(StoredSample(agreed_.fallback_count, converted == nullptr, value, values));
  if (read_row(rows_, own_.state, sample_of(key)) == sample) return false;
  rows_.put(own_.state, sample_of(key), sample);
  return true;
}

// Returns the bytes that it has read and written, or nullopt if the step must end before this row. It may interrupt the step.
std::optional<std::size_t> Migration::visit(const std::string& key, MigrationProgress& state, bool& has_sampled) const {
  const bool has_new_form = own_.is_rewrite && rows_.erase(own_.state, mark_of(key));
  const std::string value(has_new_form ? "" : read_row(rows_, own_.source, key).value_or(""));
  const EncodedRows converted = has_new_form ? EncodedRows() : convert(key, value);
  if (rows_.interruption) {
    // A step that fails stores nothing. So this one ends with the sample, and the next one fails.
    const Error* const error = std::get_if<Error>(&*rows_.interruption);
    if (error != nullptr && error->message.starts_with(kExceptionText) && add_sample(key, value, nullptr)) rows_.interruption.reset();
    return std::nullopt;
  }

  std::size_t written = converted.size();
  if (!own_.is_rewrite) add_to_target(converted);
  else if (!has_new_form && !rewrite(key, value, converted.front().second)) written = 0;
  ++state.counts.read;
  state.counts.written += written;
  state.counts.omitted += written == 0 ? 1U : 0U;

  // A copy's target shows the results of all rows but the omitted ones.
  const bool is_worth_a_sample = own_.is_rewrite == (written > 0) && !has_sampled && state.sample_count < kSamplesMax;
  if (is_worth_a_sample && add_sample(key, value, &converted)) {
    has_sampled = true;
    ++state.sample_count;
  }
  return key.size() + value.size() + size_of(converted);
}

// No handler runs the function of a complete rewrite.
void Migration::finish(const MigrationProgress& state) const {
  const KeyRange samples = KeyRange::with_prefix(std::string(kSampleRowPrefix));
  while (const auto sample = own_.is_rewrite ? samples.next(rows_, own_.state, std::nullopt) : std::nullopt)
    rows_.erase(own_.state, *sample);
  complete_fill(rows_, own_.state, own_.name, encode_progress(state));
  const MigrationCounts& counts = state.counts;
  rows_.at->log(LogLevel::info, "finished a migration",
                {{"migration", own_.name}, {"read", counts.read}, {"written", counts.written}, {"omitted", counts.omitted}});
}

void Migration::visit_some() const {
  if (!is_running()) return;
  MigrationProgress state = progress();
  const MigrationCounts before = state.counts;
  const auto row_count = [&] { return state.counts.written - before.written + state.counts.omitted - before.omitted; };
  const KeyRange rest{state.next_key, std::nullopt};
  std::optional<std::string> key = rest.next(rows_, own_.source, std::nullopt);
  bool has_sampled = false;
  for (std::size_t bytes = 0; key && row_count() < state.step_rows && bytes < kFillBytesMax; key = rest.next(rows_, own_.source, key)) {
    std::optional<std::size_t> visited;
    Outcome outcome = catch_exceptions([&] {  // an index's function may throw
      visited = visit(*key, state, has_sampled);
      return Outcome();
    });
    if (!is_success(outcome)) rows_.interrupt(std::move(outcome));
    if (rows_.interruption) {
      if (Error* const error = std::get_if<Error>(&*rows_.interruption)) name_row(*key, *error);
      return;
    }
    if (!visited) break;
    bytes += *visited;
  }

  state.step_rows = std::min(2 * state.step_rows, kFillRowsMax);
  state.next_key = key.value_or("");
  key ? continue_fill(rows_, own_.state, encode_progress(state)) : finish(state);
}

// Returns false if a copy owns the table, and has interrupted the handler.
bool require_own_table(const Definition& definition, TableId table, Code code) {
  for (const std::size_t position : definition.tables[table].migrations) {
    const Migration copy(definition, position);
    if (copy->is_rewrite || copy->target != table || copy.has_ended()) continue;
    copy.refuse(code, "writes \"" + definition.tables[table].name + "\" until it ends; change \"" + definition.tables[copy->source].name +
                          "\" instead, and it follows");
    return false;
  }
  return true;
}

}  // namespace

std::optional<MigrationProgress> decode_progress(std::string_view value) {
  StoredProgress stored;
  if (!decode(value, stored)) return std::nullopt;
  auto& [read, written, omitted, step_rows, sample_count, next_key] = stored;
  return MigrationProgress{{read, written, omitted}, step_rows, sample_count, std::move(next_key)};
}

std::optional<Error> convert_row(const MigrationDefinition& migration, std::size_t fallback_count, std::string_view key,
                                 std::string_view value, FieldOrder order, EncodedRows& out) {
  Outcome outcome;
  for (std::size_t position = 0; position <= fallback_count && position < migration.functions.size(); ++position) {
    outcome = catch_exceptions([&]() -> Outcome {
      const OutsideHandlers no_tables;
      if (migration.functions[position](key, value, order, out)) return {};
      return Error{Code::data_loss, {}};
    });
    if (is_success(outcome)) return std::nullopt;
  }
  return std::get<Error>(std::move(outcome));
}

bool matches_sample(const MigrationDefinition& migration, std::string_view key, std::string_view sample, FieldOrder order) {
  StoredSample stored;
  if (!decode(sample, stored)) return false;
  const auto& [fallback_count, throws, value, values] = stored;
  EncodedRows converted;
  const bool fails = convert_row(migration, fallback_count, key, value, order, converted).has_value();
  return fails == throws && values_of(converted) == values;
}

std::uint32_t end_version(const Definition& definition, const MigrationDefinition& migration) {
  if (migration.is_rewrite) return migration.since + 1;
  return std::min({migration.until, definition.tables[migration.source].dropped_since, definition.tables[migration.target].dropped_since});
}

MigrationDefinition& add_migration(Definition& definition, MigrationDefinition migration, const void* source, const void* target) {
  const std::size_t position = definition.migrations.size();
  MigrationDefinition& added = definition.migrations.emplace_back(std::move(migration));
  definition.run.agreed.emplace_back();
  const std::optional<TableId> source_id = find_declared_table(definition, source);
  const std::optional<TableId> target_id = find_declared_table(definition, target);
  if (!source_id || !target_id) {
    definition.problem = "the migration \"" + added.name + "\" needs tables of the same service";
    return added;
  }

  added.source = *source_id;
  added.target = *target_id;
  definition.tables[added.source].migrations.push_back(position);
  if (added.target != added.source) definition.tables[added.target].migrations.push_back(position);
  const auto step = [&definition, position](Write& /*at*/) { Migration(definition, position).visit_some(); };
  added.state = add_fill_tables(definition, added.name, step);
  added.fill = added.state + 1;
  definition.hooks.push_back({Hook::Origin::migration, "migration " + added.name + " since(" + std::to_string(added.since) + ")",
                              added.since, [&definition, position](Write& /*at*/) { Migration(definition, position).begin(); }});
  return added;
}

bool require_copied(const Definition& definition, TableId table) {
  for (const std::size_t position : definition.tables[table].migrations) {
    const Migration copy(definition, position);
    if (copy->is_rewrite || copy->target != table || copy.has_ended() || copy.is_complete()) continue;
    if (copy.has_begun()) {
      copy.wait();
    } else {
      copy.refuse(Code::internal, "fills \"" + definition.tables[table].name + "\" from version " + std::to_string(copy->since) +
                                      " on; test `at.version` before using that");
    }
    return false;
  }
  return true;
}

bool require_migrated(const Definition& definition, const IndexDefinition& index) {
  for (const std::size_t position : definition.tables[index.table].migrations) {
    const Migration rewrite(definition, position);
    if (!rewrite->is_rewrite || rewrite.agreed().keeps_indexes || !rewrite.is_running()) continue;
    rewrite.wait();
    return false;
  }
  return require_copied(definition, index.table);
}

std::optional<std::string_view> read_migrated_row(const Definition& definition, TableId table, std::string_view key) {
  for (const std::size_t position : definition.tables[table].migrations) {
    const Migration rewrite(definition, position);
    if (rewrite->is_rewrite && rewrite.is_running() && rewrite.has_old_form(key)) return rewrite.read_converted(key);
  }
  return read_row(*definition.run.rows, table, key);
}

void follow_in_migrations(const Definition& definition, TableId table, std::string_view key, std::optional<std::string_view> value) {
  if (!require_own_table(definition, table, Code::internal)) return;
  for (const std::size_t position : definition.tables[table].migrations) {
    const Migration migration(definition, position);
    if (!value && migration->source == table && !migration.has_ended()) migration.erase_sample(key);
    if (migration->is_rewrite) migration.follow_in_rewrite(key, value.has_value());
    else if (migration->source == table) migration.follow_in_copy(key, value);
  }
}

// An operator sees the stored rows, and cannot tell their form while a rewrite moves on. Once that has stopped, a row keeps its form.
void follow_edit(const Definition& definition, TableId table, std::string_view key, std::optional<std::string_view> value) {
  Rows& rows = *definition.run.rows;
  if (!require_own_table(definition, table, Code::failed_precondition)) return;
  for (const std::size_t position : definition.tables[table].migrations) {
    const Migration migration(definition, position);
    if (!value && migration->source == table && !migration.has_ended()) migration.erase_sample(key);
    if (!migration->is_rewrite) {
      if (migration->source == table) migration.follow_in_copy(key, value);
    } else if (!value) {
      migration.follow_in_rewrite(key, false);
    } else if (migration.is_running() && !(rows.has_failed(migration->fill, {}) && rows.contains(table, key))) {
      return migration.refuse(Code::failed_precondition, "is rewriting \"" + definition.tables[table].name +
                                                             "\"; until it ends, an edit can only erase rows, or change existing ones "
                                                             "while the migration has stopped at a failure");
    }
  }
  update_indexes(definition, table, key, value);
}

}  // namespace lockstep::detail
