#include "core/service/state/function_check.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/utf8.h"
#include "core/service/state/index_comparison.h"
#include "core/service/state/migrations.h"

namespace service::inline lockstep_internal {

namespace {

std::string changed_index_text(const std::string& index, const std::string& fault) {
  return "the index \"" + index + "\" does not match its function in this build: " + base::to_valid_utf8(fault) +
         "; keep the function with which it was filled, or add an index with a new name and drop() this one";
}

}  // namespace

FunctionCheck::FunctionCheck(Machine& machine) : machine_(machine) {
  for (std::size_t position = 0; position < definition_.indexes.size(); ++position) add_index(position);
  add_copies();
  for (const Pass& pass : passes_) {
    if (pass.kind != Kind::entries) row_count_ += machine_.tables().size(pass.table);
  }
}

void FunctionCheck::add_index(std::size_t position) {
  const lockstep::detail::IndexDefinition& index = definition_.indexes[position];
  const Tables& tables = machine_.tables();
  if (!tables.contains(index.state, lockstep::detail::kIndexActiveRow) || machine_.is_dropped(tables.name(index.entries))) return;

  std::optional<std::string> end;
  if (!tables.contains(index.state, lockstep::detail::kFillCompleteRow)) {
    const base::Result<std::optional<std::string_view>> row = machine_.row(index.state, lockstep::detail::kFillProgressRow);
    has_gaps_ = has_gaps_ || !row;
    std::tuple<std::uint64_t, std::uint64_t, std::string> progress;  // docs/formats/service.md
    const bool is_known = row && lockstep::detail::decode(row->value_or(""), progress);
    end = is_known ? std::get<std::string>(progress) : "";
  }
  passes_.push_back({Kind::indexed_rows, position, index.table, std::move(end)});
  passes_.push_back({Kind::entries, position, index.entries});
}

// Several copies may have one target, so the passes through the targets come last.
void FunctionCheck::add_copies() {
  std::map<TableId, std::size_t> copies;  // one for each target
  for (std::size_t position = 0; position < definition_.migrations.size(); ++position) {
    const MigrationDefinition& copy = definition_.migrations[position];
    if (copy.is_rewrite || !machine_.state().has_effect(copy)) continue;
    const base::Result<std::optional<MigrationProgress>> progress = progress_of(machine_, copy);
    if (!progress) {
      has_gaps_ = true;
      key_sums_[copy.target].reset();
      continue;
    }
    const bool is_complete = machine_.tables().contains(copy.state, lockstep::detail::kFillCompleteRow);
    const std::string next_key = progress->value_or(MigrationProgress()).next_key;
    passes_.push_back({Kind::source, position, copy.source, is_complete ? std::nullopt : std::optional(next_key)});
    key_sums_.try_emplace(copy.target, 0U);
    copies.try_emplace(copy.target, position);
  }
  for (const auto& [target, position] : copies) passes_.push_back({Kind::target, position, target});
}

base::Result<std::string> FunctionCheck::step() {
  using lockstep::detail::Seek;
  ASSERT(!is_over());
  const Pass& pass = passes_[position_];
  const Tables& tables = machine_.tables();
  last_key_ = last_key_ ? tables.seek(pass.table, *last_key_, Seek::after) : tables.seek(pass.table, {}, Seek::at_or_after);
  if (!last_key_) return end_pass();

  ++visited_count_;
  ASSERT(visited_count_ <= row_count_);
  if (pass.end && *last_key_ >= *pass.end) return "";
  base::Result<std::string> fault = compare(pass, *last_key_);
  has_gaps_ = has_gaps_ || !fault;
  return fault;
}

base::Result<std::string> FunctionCheck::compare(const Pass& pass, const std::string& key) {
  switch (pass.kind) {
    case Kind::indexed_rows:
    case Kind::entries: {
      const lockstep::detail::IndexDefinition& index = definition_.indexes[pass.declaration];
      base::Result<std::string> fault = fault_in_index(machine_, index, pass.table, key, found_entry_count_);
      return !fault || fault->empty() ? fault : changed_index_text(machine_.tables().name(index.entries), *fault);
    }
    case Kind::source: {
      const MigrationDefinition& copy = definition_.migrations[pass.declaration];
      std::optional<std::uint64_t>& key_sum = key_sums_[copy.target];
      base::Result<std::string> fault = fault_in_copy(machine_, copy, key, key_sum);
      if (fault && fault->empty()) return fault;
      key_sum.reset();
      return fault ? changed_function_text(copy, base::to_valid_utf8(*fault)) : fault;
    }
    case Kind::target:
      if (std::optional<std::uint64_t>& key_sum = key_sums_[pass.table]) *key_sum -= base::hash64(key);
      break;
  }
  return "";
}

std::string FunctionCheck::end_pass() {
  const Pass& pass = passes_[position_++];
  const Tables& tables = machine_.tables();
  if (pass.kind == Kind::indexed_rows) {
    // No two rows have the same entry. So if the counts are equal, each entry belongs to a row.
    const std::uint64_t entry_count = tables.size(passes_[position_].table);
    if (found_entry_count_ == entry_count) ++position_;
    else row_count_ += entry_count;
  }
  found_entry_count_ = 0;

  if (pass.kind != Kind::target || key_sums_[pass.table].value_or(0) == 0) return "";
  return changed_function_text(definition_.migrations[pass.declaration],
                               "\"" + tables.name(pass.table) + "\" has rows that no copy into it gives any more");
}

}  // namespace service
