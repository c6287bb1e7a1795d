#include "core/node/repairs.h"

#include <algorithm>

#include "core/base/assert.h"

namespace node::inline lockstep_internal {

std::string_view to_text(RepairCause cause) {
  switch (cause) {
    case RepairCause::store: return "store";
    case RepairCause::divergence: return "divergence";
    case RepairCause::wal_segment: return "wal_segment";
    case RepairCause::wal: return "wal";
    case RepairCause::empty: return "empty";
  }
  ASSERT(false && "unknown cause of a repair");
  return {};
}

std::string_view to_text(RepairStep step) {
  switch (step) {
    case RepairStep::store_damaged: return "store_damaged";
    case RepairStep::store_fenced: return "store_fenced";
    case RepairStep::store_quarantined: return "store_quarantined";
    case RepairStep::store_replaced: return "store_replaced";
    case RepairStep::wal_damaged: return "wal_damaged";
    case RepairStep::wal_dropped: return "wal_dropped";
    case RepairStep::id_drawn: return "id_drawn";
    case RepairStep::id_replaced: return "id_replaced";
    case RepairStep::replacement_proposed: return "replacement_proposed";
    case RepairStep::promotion_proposed: return "promotion_proposed";
  }
  ASSERT(false && "unknown step of a repair");
  return {};
}

const RepairRecord* find_fence(const std::vector<RepairRecord>& records, base::MemberId member, base::StoreGeneration store) {
  const auto found = std::find_if(records.begin(), records.end(), [&](const RepairRecord& one) {
    return (one.cause == RepairCause::store || one.cause == RepairCause::divergence) && one.member == member &&
           one.subject == store.value();
  });
  return found == records.end() ? nullptr : &*found;
}

std::uint64_t unix_seconds(base::WallTime time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time.nanoseconds, 0) / 1'000'000'000);
}

bool is_recent(const RepairRecord& record, base::WallTime now) {
  constexpr std::uint64_t kDaySeconds = 86'400;
  const std::uint64_t seconds = unix_seconds(now);
  return std::max(seconds, record.seconds) - std::min(seconds, record.seconds) < kDaySeconds;
}

}  // namespace node
