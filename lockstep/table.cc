#include "lockstep/table.h"

#include <cstdio>
#include <cstdlib>

namespace lockstep::detail {

RawTable::RawTable(Service* service, TableDefinition definition) : definition_(definition_of(*service)), id_(definition_.tables.size()) {
  definition_.tables.push_back(std::move(definition));
}

Rows& RawTable::rows() const {
  if (definition_.rows != nullptr) return *definition_.rows;
  std::fprintf(stderr, "%s uses its table \"%s\" outside a handler, such as in its constructor; only handlers and gauges may use tables\n",
               definition_.name.c_str(), definition_.tables[id_].name.c_str());
  std::_Exit(2);
}

KeyRange KeyRange::with_prefix(std::string prefix) {
  std::string after = prefix;
  while (!after.empty() && after.back() == '\xff') after.pop_back();
  if (after.empty()) return {std::move(prefix), std::nullopt};
  after.back() = static_cast<char>(static_cast<unsigned char>(after.back()) + 1);
  return {std::move(prefix), std::move(after)};
}

std::optional<std::string> KeyRange::next(Rows& rows, TableId table, const std::optional<std::string>& key) const {
  std::optional<std::string_view> found;
  if (!is_reversed) found = key ? rows.seek(table, *key, Seek::after) : rows.seek(table, first, Seek::at_or_after);
  else if (key || end) found = rows.seek(table, key ? *key : *end, Seek::before);
  else found = rows.seek(table, {}, Seek::last);
  if (!found || *found < first || (end && *found >= *end)) return std::nullopt;
  return std::string(*found);
}

}  // namespace lockstep::detail
