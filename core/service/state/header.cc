#include "core/service/state/header.h"

#include <algorithm>
#include <tuple>

#include "core/base/codec.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::uint8_t kHeaderFormat = 5;
constexpr std::uint8_t kLevelHeaderFormat = 4;  // without the tasks
// The formats without a level. Releases that would ignore a hold or kept work cannot read the last two, also not from a backup.
constexpr std::uint8_t kFirstHeaderFormat = 1;
constexpr std::uint8_t kHeldHeaderFormat = 2;
constexpr std::uint8_t kKeptWorkHeaderFormat = 3;

constexpr std::uint8_t kOutboxesHeld = 2;

auto decisions_in(auto& header) {
  return std::tie(header.name, header.version, header.is_held, header.holds_only_outboxes, header.keys_erased_until, header.begun_tasks);
}

std::uint8_t format_of(const Header& header) {
  if (header.level != 0) return header.begun_tasks ? kHeaderFormat : kLevelHeaderFormat;
  if (header.is_held) return kHeldHeaderFormat;
  return header.has_kept_work ? kKeptWorkHeaderFormat : kFirstHeaderFormat;
}

}  // namespace

void Header::advance(base::Instant stamp) {
  if (last_stamp && stamp <= *last_stamp) return;
  if (last_stamp) now += stamp - *last_stamp;
  last_stamp = stamp;
}

bool Header::has_decisions_of(const Header& other) const { return decisions_in(*this) == decisions_in(other); }

void Header::take_decisions(const Header& other) { decisions_in(*this) = decisions_in(other); }

void Header::resume(std::uint64_t wall_microseconds) {
  // If this clock is behind that of an earlier resumption, the count leaps over two years of a thousand writes per second.
  constexpr std::uint64_t kLeapWithoutClock = std::uint64_t{1} << 36U;
  write_count = wall_microseconds > write_count ? wall_microseconds : write_count + kLeapWithoutClock;
  is_held = true;
  holds_only_outboxes = false;
}

std::string encode(const Header& header) {
  std::string row;
  row.reserve(80 + header.name.size());
  base::ByteWriter writer(row);
  writer.u8(format_of(header));
  if (header.level != 0) {
    writer.u32(header.level);
    writer.u8(header.holds_only_outboxes ? kOutboxesHeld : static_cast<std::uint8_t>(header.is_held));
    writer.u64(static_cast<std::uint64_t>(header.keys_erased_until.time_since_epoch().count()));
  }
  if (format_of(header) == kHeaderFormat) {
    writer.u32(static_cast<std::uint32_t>(header.begun_tasks->size()));
    for (const std::string& table : *header.begun_tasks) writer.bytes(table);
  }
  writer.bytes(header.name);
  for (const std::uint64_t number : {header.version, header.next_row, header.write_count, header.changes}) writer.u64(number);
  writer.u64(static_cast<std::uint64_t>(header.now.time_since_epoch().count()));
  if (header.last_stamp) writer.u64(static_cast<std::uint64_t>(header.last_stamp->since_start().count()));
  return row;
}

std::optional<Header> decode_header(std::string_view row) {
  base::ByteReader reader(row);
  const std::uint8_t format = reader.u8();
  if (format < kFirstHeaderFormat || format > kHeaderFormat) return std::nullopt;
  Header header;
  header.is_held = format == kHeldHeaderFormat;
  header.has_kept_work = format == kKeptWorkHeaderFormat;
  if (format >= kLevelHeaderFormat) {
    header.level = reader.u32();
    const std::uint8_t hold = reader.u8();
    header.is_held = hold != 0;
    header.holds_only_outboxes = hold == kOutboxesHeld;
    header.keys_erased_until += base::Duration(reader.u64());
    if (header.level == 0) return std::nullopt;
  }
  if (format == kHeaderFormat) {
    header.begun_tasks.emplace();
    for (std::uint32_t left = reader.u32(); left > 0 && reader.ok(); --left) header.begun_tasks->emplace(reader.bytes());
  }
  header.name = reader.bytes();
  for (std::uint64_t* const number : {&header.version, &header.next_row, &header.write_count, &header.changes}) *number = reader.u64();
  header.now += base::Duration(reader.u64());
  if (!reader.at_end()) header.last_stamp = base::Instant(base::Duration(reader.u64()));
  return reader.ok() && reader.at_end() ? std::optional(std::move(header)) : std::nullopt;
}

}  // namespace service
