#include "core/service/state/dead_rows.h"

#include <string_view>

#include "core/base/assert.h"
#include "core/service/state/row_ids.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

std::uint64_t DeadRows::count() const {
  std::uint64_t count = ids_.size();
  for (const Table& table : tables_) count += table.keys.size() + table.garbage.size();
  return count;
}

std::optional<std::uint64_t> DeadRows::take(io::Budget& budget) {
  constexpr std::uint64_t kKeysSeenPerId = 3;  // an insertion at a random place misses the processor's cache
  ASSERT(!is_empty());
  if (tables_.empty()) return ids_.take_next(0);

  Table& table = tables_.front();
  const std::uint64_t count_before = ids_.size();
  if (table.keys.size() > 0)
    table.keys.take_some([this](std::string_view /*key*/, std::string_view rows) { add(RowIds::decode(rows).newest()); });
  else if (table.garbage.size() > 0) add(table.garbage.take_next(0));
  else tables_.pop_front();
  budget.pay(io::Work::key_seen, (ids_.size() - count_before) * kKeysSeenPerId);
  return std::nullopt;
}

}  // namespace service
