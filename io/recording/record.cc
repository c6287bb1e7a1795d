#include "io/recording/record.h"

#include <array>

namespace io::recording::inline lockstep_internal {

std::optional<Record> take_record(std::string_view& bytes) {
  if (bytes.size() < 2) return std::nullopt;
  const auto entry = static_cast<Entry>(bytes[0]);
  const unsigned present = static_cast<std::uint8_t>(bytes[1]);
  std::array<std::uint64_t, 5> fields{};
  if (entry > Entry::found || present >> fields.size() != 0) return std::nullopt;
  bytes.remove_prefix(2);
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if ((present >> i & 1U) == 0) continue;
    const std::optional<std::uint64_t> value = base::take_varint(bytes);
    if (!value) return std::nullopt;
    fields[i] = *value;
  }
  if (fields[4] > bytes.size()) return std::nullopt;
  const Record record{entry, fields[0], fields[1], fields[2], bytes.substr(0, fields[4]), static_cast<std::uint32_t>(fields[3])};
  bytes.remove_prefix(fields[4]);
  return record;
}

void RecordBuffer::grow(std::size_t more) { room_.resize(2 * (size_ + more)); }

}  // namespace io::recording
