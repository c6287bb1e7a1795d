#include "storage/sqlite/recent_rows.h"

#include <algorithm>

#include "core/base/assert.h"

namespace sqlite::inline lockstep_internal {

std::optional<RowView> RecentRows::find(std::uint64_t id) {
  if (places_.empty()) return std::nullopt;
  Place& place = places_[id % place_count_];
  if (!place.is_taken || place.id != id) return std::nullopt;
  place.seen_in = turn_;
  return RowView{Bucket::key, id, place.main, place.sub, place.value};
}

void RecentRows::keep(const RowView& row) {
  ASSERT(row.bucket == Bucket::key);
  if (place_count_ == 0) return;
  places_.resize(place_count_);
  Place& place = places_[row.id % place_count_];
  const std::uint64_t bytes = bytes_ - place.value.size() + row.value.size();
  if (place.seen_in == turn_ || bytes > bytes_max_) return;
  bytes_ = bytes;
  highest_id_ = std::max(highest_id_, row.id);
  place = Place{true, 0, row.id, row.main, row.sub, std::string(row.value)};
}

void RecentRows::forget(std::uint64_t id) {
  if (places_.empty() || id > highest_id_) return;  // saves a cache miss for each new row
  Place& place = places_[id % place_count_];
  if (place.id == id) place.is_taken = false;
}

}  // namespace sqlite
