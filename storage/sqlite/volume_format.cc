#include "storage/sqlite/volume_format.h"

#include <optional>

#include "core/base/codec.h"
#include "core/base/number.h"
#include "core/base/varint.h"
#include "storage/sqlite/snapshot_format.h"

namespace sqlite::inline lockstep_internal {

namespace {
constexpr std::string_view kVolumePrefix = "volume-";
constexpr std::uint64_t kVolumeOffsetMax = std::uint64_t{1} << 48U;
}  // namespace

void append_reference(std::string& out, const BulkReference& reference) {
  base::ByteWriter writer(out);
  writer.u64(reference.hash.high);
  writer.u64(reference.hash.low);
  writer.u32(reference.crc);
  for (const std::uint64_t number : {reference.volume, reference.offset, reference.size, reference.head.size()})
    base::append_varint(out, number);
  out.append(reference.head).append(reference.tail);
}

base::Result<BulkReference> parse_reference(const RowView& stored) {
  BulkReference reference;
  base::ByteReader reader(stored.value);
  reference.hash.high = reader.u64();
  reference.hash.low = reader.u64();
  reference.crc = reader.u32();
  std::string_view rest = reader.raw(reader.remaining());
  reference.volume = base::take_varint(rest).value_or(0);
  reference.offset = base::take_varint(rest).value_or(UINT64_MAX);
  reference.size = base::take_varint(rest).value_or(0);
  const std::uint64_t head_size = base::take_varint(rest).value_or(UINT64_MAX);
  if (!reader.ok() || stored.bucket != Bucket::key || reference.volume == 0 || reference.offset > kVolumeOffsetMax || reference.size == 0 ||
      reference.size > kRowValueBytesMax || head_size > rest.size()) {
    return base::fail(base::Code::damaged, "row " + std::to_string(stored.id) + " has an invalid reference to a volume");
  }
  reference.head = rest.substr(0, head_size);
  reference.tail = rest.substr(head_size);
  return reference;
}

RowView outline_of(const RowView& stored, const BulkReference& reference) {
  const std::string_view outline = stored.value.substr(stored.value.size() - reference.head.size() - reference.tail.size());
  return {stored.bucket, stored.id, stored.main, stored.sub, outline, reference.size, reference.crc};
}

std::string volume_name(std::uint64_t number) { return std::string(kVolumePrefix) + std::to_string(number); }

std::optional<std::uint64_t> volume_number(std::string_view name) {
  if (!name.starts_with(kVolumePrefix)) return std::nullopt;
  const std::uint64_t number = base::parse_number<std::uint64_t>(name.substr(kVolumePrefix.size())).value_or(0);
  return number > 0 && name == volume_name(number) ? std::optional(number) : std::nullopt;
}

}  // namespace sqlite
