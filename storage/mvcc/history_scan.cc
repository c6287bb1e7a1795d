#include "storage/mvcc/history_scan.h"

#include <algorithm>
#include <utility>

namespace mvcc::inline lockstep_internal {

// Rows lie in the order of change, so the first one is found by halving; where rows are missing the next one stands for them.
base::Result<bool> HistoryScan::begin(sqlite::Backend& backend, RowId last_row, Revision from, const io::Slice& slice) {
  if (!search_ || search_->from != from) search_ = Search{from, 1, last_row.value() + 1};
  while (search_->low < search_->high) {
    const std::uint64_t middle = search_->low + (search_->high - search_->low) / 2;
    const auto step = backend.step_to(sqlite::Bucket::key, middle);
    if (!step) return base::fail(step.error());
    // Only what is compacted is removed, and that is earlier.
    if (step->go_on_from != 0) search_->low = std::min(step->go_on_from, search_->high);
    else if (step->row && step->row->main < to_signed(from)) search_->low = step->row->id + 1;
    else search_->high = middle;
    if (search_->low < search_->high && slice.is_over()) return false;
  }
  next_ = RowId(search_->low);
  search_.reset();
  return true;
}

base::Result<std::optional<HistoryRow>> HistoryScan::peek(sqlite::Backend& backend) {
  auto row = backend.read_at_or_after(sqlite::Bucket::key, next_.value());
  if (!row) return base::fail(std::move(row.error()));
  peeked_ = row->has_value() ? RowId((*row)->id) : RowId();
  if (!row->has_value()) return std::optional<HistoryRow>();
  return std::optional<HistoryRow>(HistoryRow{revision_from((*row)->main), kind_of(**row), (*row)->value});
}

base::Status HistoryScan::check_no_row_lost(const RowChecksums& stored, Revision compacted) const {
  for (RowId from = next_; from != peeked_;) {
    const std::vector<RowChecksums::Entry> block = stored.block_from(from);
    if (block.empty()) return {};
    for (const RowChecksums::Entry& entry : block) {
      if (peeked_ != RowId() && entry.row >= peeked_) return {};
      if (entry.revision > compacted)
        return base::fail(base::Code::damaged, "the store has lost a change of revision " + to_text(entry.revision));
    }
    from = block.back().row.next();
  }
  return {};
}

}  // namespace mvcc
