#include "core/service/state/index_comparison.h"

#include <optional>
#include <string_view>

#include "core/service/inspect/datum.h"

namespace service::inline lockstep_internal {

base::Result<std::string> fault_in_index(Machine& machine, const lockstep::detail::IndexDefinition& index, TableId table,
                                         const std::string& key, std::uint64_t& found_count) {
  const lockstep::detail::Definition& definition = machine.schema().definition();
  const lockstep::detail::TableDefinition& rows = definition.tables[index.table];
  const bool is_entry = table == index.entries;
  const std::optional<std::string_view> row_key = is_entry ? second_of_pair(definition.tables[table].key_shape(), key) : key;
  // After a rollback, a number may be too wide for this build. That says nothing about its function.
  if (!row_key) return "";
  const base::Result<std::optional<std::string_view>> value = machine.row(index.table, *row_key);
  if (!value) return base::fail(value.error());

  // As in a write, a stored row for which the function throws is not in the index.
  std::optional<std::string> expected;
  if (*value) {
    const WatchedHandler watched(
        machine.handlers().watch().get(),
        {.kind = "index", .name = machine.tables().name(index.entries), .key = *row_key, .key_text = rows.key_text});
    static_cast<void>(lockstep::detail::run_outside_handlers([&] {
      expected = index.prefix_of(**value);
      return std::string();
    }));
  }
  if (expected) expected->append(*row_key);

  const bool is_found = expected && (is_entry ? *expected == key : machine.tables().contains(index.entries, *expected));
  found_count += is_found ? 1U : 0U;
  if (is_found || (!expected && !is_entry)) return "";
  if (*value && !is_decodable(rows.value_shape(), **value)) return "";
  return (is_entry ? "it has a wrong entry for the row " : "it lacks the entry of the row ") + rows.name + "[" + rows.key_text(*row_key) +
         "]";
}

}  // namespace service
