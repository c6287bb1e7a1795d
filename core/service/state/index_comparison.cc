#include "core/service/state/index_comparison.h"

#include <optional>
#include <string_view>

#include "core/service/inspect/datum.h"

namespace service::inline lockstep_internal {

IndexComparison::IndexComparison(Machine& machine, const lockstep::detail::IndexDefinition& index)
    : machine_(machine), index_(index), entry_shape_(machine.schema().definition().tables[index.entries].key_shape()) {}

bool IndexComparison::is_in_use() const {
  const Tables& tables = machine_.tables();
  return tables.contains(index_.state, lockstep::detail::kFillCompleteRow) && !machine_.is_dropped(tables.name(index_.entries));
}

base::Result<std::string> IndexComparison::fault_at(TableId table, const std::string& key, std::size_t row_bytes_max) {
  const lockstep::detail::TableDefinition& rows = machine_.schema().definition().tables[index_.table];
  const bool is_entry = table == index_.entries;
  const std::optional<std::string_view> row_key = is_entry ? second_of_pair(entry_shape_, key) : key;
  // After a rollback, a number may be too wide for this build. That says nothing about its function.
  if (!row_key) return "";
  if (machine_.tables().size_if_large(index_.table, *row_key) > row_bytes_max) return "";
  const base::Result<std::optional<std::string_view>> value = machine_.row(index_.table, *row_key);
  if (!value) return base::fail(value.error());

  // As in a write, a stored row for which the function throws is not in the index.
  std::optional<std::string> expected;
  if (*value) {
    const WatchedHandler watched(
        machine_.handlers().watch().get(),
        {.kind = "index", .name = machine_.tables().name(index_.entries), .key = *row_key, .key_text = rows.key_text});
    static_cast<void>(lockstep::detail::run_outside_handlers([&] {
      expected = index_.prefix_of(**value);
      return std::string();
    }));
  }
  if (expected) expected->append(*row_key);

  if (is_entry ? expected == key : !expected || machine_.tables().contains(index_.entries, *expected)) return "";
  if (*value && !is_decodable(rows.value_shape(), **value)) return "";
  return (is_entry ? "it has a wrong entry for the row " : "it lacks the entry of the row ") + rows.name + "[" + rows.key_text(*row_key) +
         "]";
}

}  // namespace service
