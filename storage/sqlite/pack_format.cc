#include "storage/sqlite/pack_format.h"

#include "core/base/assert.h"
#include "core/base/varint.h"

namespace sqlite::inline lockstep_internal {

void append_to_pack(std::string& pack, std::uint64_t pack_id, const RowView& row) {
  ASSERT(row.id <= pack_id);
  ASSERT(row.main == 0 && row.sub == 0);
  base::append_varint(pack, pack_id - row.id);
  base::append_varint(pack, row.value.size());
  pack.append(row.value);
}

inline bool PackReader::take(RowView& row) {
  const std::optional<std::uint64_t> distance = base::take_varint(rest_);
  const std::optional<std::uint64_t> size = base::take_varint(rest_);
  if (!distance || !size || *size > rest_.size() || *distance > pack_id_ || pack_id_ - *distance < next_id_min_) return false;
  row.id = pack_id_ - *distance;
  row.value = {rest_.data(), *size};
  rest_.remove_prefix(*size);
  next_id_min_ = row.id + 1;
  return true;
}

base::Error PackReader::malformed() const {
  return {base::Code::damaged, "the store's pack of the rows up to " + std::to_string(pack_id_) + " is malformed"};
}

base::Result<RowView> PackReader::next() {
  ASSERT(!is_at_end());
  RowView row;
  if (!take(row)) return base::fail(malformed());
  return row;
}

base::Result<std::optional<RowView>> PackReader::next_at_or_after(std::uint64_t from) {
  for (RowView row; !is_at_end();) {
    if (!take(row)) return base::fail(malformed());
    if (row.id >= from) return std::optional(row);
  }
  return std::optional<RowView>();
}

}  // namespace sqlite
