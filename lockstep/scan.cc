#include "lockstep/scan.h"

#include <string_view>

namespace lockstep::detail {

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
  std::optional<std::string> next;
  if (found && *found >= first && (!end || *found < *end)) next = *found;
  if (!rows.tracks_scans) return next;
  // A key with a zero byte appended is the first one behind it.
  if (is_reversed) rows.on_scanned(table, *this, {next.value_or(first), key ? key : end});
  else rows.on_scanned(table, *this, {key ? *key + '\0' : first, next ? std::optional(*next + '\0') : end});
  return next;
}

}  // namespace lockstep::detail
