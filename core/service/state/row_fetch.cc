#include "core/service/state/row_fetch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/service/state/tables.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::size_t kWantedRowsMax = 4096;
constexpr std::size_t kPartRowsMax = 16;

}  // namespace

bool RowFetch::want(const Tables& tables, TableId table, std::string_view key, const std::optional<Scan>& scan, io::Budget& budget) {
  ASSERT(!is_fetching());
  const std::uint64_t id = *tables.newest_row(table, key);
  if (abandoned_count_ >= limits_.abandoned_runs_max || std::ranges::binary_search(fetched_, id)) return false;
  const bool is_first = wanted_.empty();
  if (wanted_.size() < kWantedRowsMax) wanted_.push_back(id);
  if (!scan || !is_first) return true;

  std::optional<std::string> next(scan->key);
  for (std::size_t left = std::clamp(scan->read_count, parts_.size() - 1, kWantedRowsMax - 1); left > 0; --left) {
    budget.pay(io::Work::operation);
    next = tables.seek(scan->table, *next, scan->onward);
    if (!next) break;
    const std::string neighbour = scan->key_in != nullptr ? scan->key_in(*next) : *next;
    const std::optional<std::uint64_t> its_id = tables.newest_row(table, neighbour);
    // The scan may end before it, and a large row takes long to read.
    if (its_id && !tables.size_if_large(table, neighbour)) wanted_.push_back(*its_id);
  }
  return true;
}

bool RowFetch::end_run(sqlite::Backend& backend) {
  ASSERT(!is_fetching());
  if (wanted_.empty()) {
    if (abandoned_count_ > 0) reset();
    return false;
  }

  ++abandoned_count_;
  std::ranges::sort(wanted_);
  const auto added = fetched_.insert(fetched_.end(), wanted_.begin(), wanted_.end());
  std::ranges::inplace_merge(fetched_, added);

  backend_ = &backend;
  part_rows_ = std::clamp<std::size_t>(wanted_.size() / parts_.size(), 1, kPartRowsMax);
  for (Part& part : parts_) begin_part(part);
  ASSERT(busy_count_ > 0);  // a store that closes lets each read wait
  return true;
}

bool RowFetch::begin_part(Part& part) {
  if (wanted_.empty()) return false;
  const auto end = wanted_.begin() + static_cast<std::ptrdiff_t>(std::min(part_rows_, wanted_.size()));
  if (!backend_->bring({wanted_.begin(), end}, part)) return false;
  wanted_.erase(wanted_.begin(), end);
  ++busy_count_;
  return true;
}

void RowFetch::on_part_done(Part& part) {
  --busy_count_;
  if (begin_part(part) || busy_count_ > 0) return;
  wanted_.clear();
  backend_ = nullptr;
  on_fetched_();
}

void RowFetch::reset() {
  if (abandoned_count_ == 0 && wanted_.empty()) return;
  for (Part& part : parts_) part.unlink();
  backend_ = nullptr;
  abandoned_count_ = 0;
  busy_count_ = 0;
  wanted_ = std::vector<std::uint64_t>();
  fetched_ = std::vector<std::uint64_t>();
}

}  // namespace service
