#include "core/service/state/header.h"

#include <algorithm>

#include "core/base/codec.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::uint8_t kHeaderFormat = 1;
// Releases that would ignore a hold or kept work cannot read these formats, also not from a backup.
constexpr std::uint8_t kHeldHeaderFormat = 2;
constexpr std::uint8_t kKeptWorkHeaderFormat = 3;

}  // namespace

void Header::advance(base::Instant stamp) {
  if (last_stamp && stamp <= *last_stamp) return;
  if (last_stamp) now += stamp - *last_stamp;
  last_stamp = stamp;
}

std::string encode(const Header& header) {
  std::string row;
  row.reserve(64 + header.name.size());
  base::ByteWriter writer(row);
  writer.u8(header.is_held ? kHeldHeaderFormat : header.has_kept_work ? kKeptWorkHeaderFormat : kHeaderFormat);
  writer.bytes(header.name);
  for (const std::uint64_t number : {header.version, header.next_row, header.write_count, header.changes}) writer.u64(number);
  writer.u64(static_cast<std::uint64_t>(header.now.time_since_epoch().count()));
  if (header.last_stamp) writer.u64(static_cast<std::uint64_t>(header.last_stamp->since_start().count()));
  return row;
}

std::optional<Header> decode_header(std::string_view row) {
  base::ByteReader reader(row);
  const std::uint8_t format = reader.u8();
  if (format < kHeaderFormat || format > kKeptWorkHeaderFormat) return std::nullopt;
  Header header;
  header.is_held = format == kHeldHeaderFormat;
  header.has_kept_work = format == kKeptWorkHeaderFormat;
  header.name = reader.bytes();
  for (std::uint64_t* const number : {&header.version, &header.next_row, &header.write_count, &header.changes}) *number = reader.u64();
  header.now += base::Duration(reader.u64());
  if (!reader.at_end()) header.last_stamp = base::Instant(base::Duration(reader.u64()));
  return reader.ok() && reader.at_end() ? std::optional(std::move(header)) : std::nullopt;
}

}  // namespace service
