#include "sim/service/oracles/change_comparison.h"

#include <algorithm>
#include <utility>

#include "core/service/schema.h"

namespace sim::service::inline lockstep_internal {

std::string apply_and_compare(const Definition& definition, const Changes& member, const Changes& reference, Tables& rows) {
  // Only the rows that either side touches are copied.
  Tables found;
  for (const Changes* const changes : {&member, &reference}) {
    for (const Change& change : *changes) {
      if (std::optional<std::string> old = find_row(rows, change.table, change.key)) found[change.table][change.key] = std::move(*old);
    }
  }
  Tables expected = found;
  apply_changes(reference, expected);
  apply_changes(reference, rows);

  // The reference does not model the bytes of a stored response.
  Changes comparable = member;
  for (Change& change : comparable) {
    if (change.value && ::service::stores_responses(change.table)) change.value->clear();
  }
  apply_changes(comparable, found);
  return difference_text(definition, found, expected);
}

void ChangeComparison::on_change(const std::string& member, const std::string& table, std::string_view key,
                                 std::optional<std::string_view> value) {
  open_[member].push_back({table, std::string(key), value ? std::optional<std::string>(*value) : std::nullopt});
}

std::string ChangeComparison::change_text(const Changes& changes, Changes::const_iterator change) const {
  if (change == changes.end()) return "no further change";
  return ::service::stores_responses(change->table) ? "its own response, which the session stores" : changes_text(definition_, {*change});
}

std::string ChangeComparison::on_applied(const std::string& member, base::LogIndex index) {
  Changes own = std::exchange(open_[member], {});
  const auto first = first_.find(index);
  if (first == first_.end()) {
    first_[index] = {member, std::move(own)};
    return {};
  }
  const Changes& earlier = first->second.changes;
  const auto [ours, theirs] = std::mismatch(own.cbegin(), own.cend(), earlier.begin(), earlier.end());
  if (ours == own.cend() && theirs == earlier.end()) return {};
  return member + " has " + change_text(own, ours) + ", but " + first->second.member + " had " + change_text(earlier, theirs);
}

}  // namespace sim::service
