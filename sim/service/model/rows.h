// sim/service/model/rows.h: the tables of a service as plain maps, and as text.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lockstep/definition.h"

namespace sim::service::inline lockstep_internal {

using lockstep::detail::Definition;

// Keys and values are encoded.
using Table = std::map<std::string, std::string, std::less<>>;
using Tables = std::map<std::string, Table, std::less<>>;  // by name; a missing table is empty

struct Change {
  std::string table;
  std::string key;
  std::optional<std::string> value;  // nullopt erases the row
  friend bool operator==(const Change&, const Change&) = default;
};
using Changes = std::vector<Change>;

std::optional<std::string> find_row(const Tables& tables, const std::string& table, const std::string& key);
void apply_changes(const Changes& changes, Tables& tables);

// Returns null if the service has no such table.
const lockstep::detail::TableDefinition* find_table(const Definition& definition, const std::string& name);
// Returns a text such as `jobs[7]`.
std::string row_name(const Definition& definition, const std::string& table, const std::string& key);
// `jobs[7] = {body: "a"}, ready[7] erased`. It names only the first few.
std::string changes_text(const Definition& definition, const Changes& changes);
// `jobs[7] is {body: "a"} instead of {body: "b"}; ready[7] is missing instead of present`. Empty if the rows are equal.
std::string difference_text(const Definition& definition, const Tables& found, const Tables& expected);

}  // namespace sim::service
