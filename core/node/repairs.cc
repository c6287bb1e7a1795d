#include "core/node/repairs.h"

#include "core/base/assert.h"

namespace node {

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

}  // namespace node
