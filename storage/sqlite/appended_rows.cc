#include "storage/sqlite/appended_rows.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace sqlite::inline lockstep_internal {

void AppendedRows::add(std::uint64_t id, std::string_view value) { add_view(id, copies_.keep(value)); }

void AppendedRows::add_owned(std::uint64_t id, std::string value) {
  add_view(id, owned_.emplace_hint(owned_.end(), id, std::move(value))->second);
}

void AppendedRows::add_view(std::uint64_t id, std::string_view value) {
  ASSERT(!value.empty());
  if (values_.empty()) first_id_ = id;
  ASSERT(id >= end_id());
  if (id > end_id()) values_.resize(id - first_id_);
  values_.push_back(value);
  ++count_;
  value_bytes_ += value.size();
  held_bytes_ += value.size();
}

void AppendedRows::drop(std::uint64_t id) {
  ASSERT(covers(id));
  const std::size_t size = std::exchange(values_[id - first_id_], {}).size();
  ASSERT(size > 0);
  --count_;
  ++dropped_count_;
  value_bytes_ -= size;
  if (!owned_.empty() && owned_.erase(id) > 0) held_bytes_ -= size;
}

std::optional<std::string_view> AppendedRows::find(std::uint64_t id) const {
  const std::string_view value = covers(id) ? values_[id - first_id_] : std::string_view();
  return value.empty() ? std::nullopt : std::optional(value);
}

std::optional<RowView> AppendedRows::find_at_or_after(std::uint64_t from) const {
  for (std::uint64_t id = std::max(from, first_id_); covers(id); ++id) {
    if (const std::string_view value = values_[id - first_id_]; !value.empty()) return RowView{Bucket::key, id, 0, 0, value};
  }
  return std::nullopt;
}

}  // namespace sqlite
