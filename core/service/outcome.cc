#include "core/service/outcome.h"

#include <array>

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/proto_wire.h"
#include "core/base/varint.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::uint64_t kWakesAllFlag = 1;
constexpr std::uint64_t kDropsTableFlag = 2;

// The size of a change's row is above these.
constexpr std::uint64_t kPutFlag = 1;
constexpr std::uint64_t kCachedFlag = 2;
constexpr unsigned kChangeFlagBits = 2;

// It appends once, whereas append_varint() appends each byte by itself.
template <std::size_t kCount>
void append_varints(std::string& bytes, const std::array<std::uint64_t, kCount>& numbers) {
  std::array<char, kCount * base::kVarintBytesMax> encoded{};
  char* end = encoded.data();
  for (const std::uint64_t number : numbers) end = base::put_varint(end, number);
  bytes.append(std::string_view(encoded.data(), end));
}

void append_sized(std::string& bytes, std::string_view part) {
  base::append_varint(bytes, part.size());
  if (!part.empty()) bytes.append(part);
}

}  // namespace

void append_outcome(std::string& bytes, const LoggedOutcome& outcome) {
  ASSERT(!has_outcome(outcome.command));
  ASSERT(!outcome.answer.empty());
  bytes.push_back(char{kEntryWithOutcome});
  append_sized(bytes, outcome.command);
  base::ByteWriter(bytes).u64(outcome.build);
  const std::uint64_t flags = (outcome.wakes_all ? kWakesAllFlag : 0) | (outcome.drops_table ? kDropsTableFlag : 0);
  append_varints(bytes, std::array{outcome.based_on, outcome.write_count, flags});
  for (const std::string_view part : {outcome.header, outcome.conditions, outcome.answer}) append_sized(bytes, part);
  bytes.append(outcome.changes);
}

void append_condition(std::string& conditions, std::string_view condition) { append_sized(conditions, condition); }

void append_change(std::string& changes, const LoggedChange& change) {
  base::append_varint(changes,
                      change.row.size() << kChangeFlagBits | (change.is_cached ? kCachedFlag : 0) | (change.is_put ? kPutFlag : 0));
  changes.append(change.row);
}

std::optional<LoggedOutcome> decode_outcome(std::string_view bytes) {
  if (!has_outcome(bytes)) return std::nullopt;
  bytes.remove_prefix(1);
  const std::optional<std::string_view> command = base::wire::take_bytes(bytes);
  if (!command || has_outcome(*command) || bytes.size() < sizeof(std::uint64_t)) return std::nullopt;
  const std::uint64_t build = base::ByteReader(bytes).u64();
  bytes.remove_prefix(sizeof build);

  const std::optional<std::uint64_t> based_on = base::take_varint(bytes);
  const std::optional<std::uint64_t> write_count = base::take_varint(bytes);
  const std::optional<std::uint64_t> flags = base::take_varint(bytes);
  const std::optional<std::string_view> header = base::wire::take_bytes(bytes);
  const std::optional<std::string_view> conditions = base::wire::take_bytes(bytes);
  const std::optional<std::string_view> answer = base::wire::take_bytes(bytes);
  if (!based_on || !write_count || !flags || !header || !conditions || !answer || answer->empty()) return std::nullopt;
  const bool drops_table = (*flags & kDropsTableFlag) != 0;
  if (*flags > (kWakesAllFlag | kDropsTableFlag) || (drops_table && !bytes.empty())) return std::nullopt;
  return LoggedOutcome{.command = *command,
                       .build = build,
                       .based_on = *based_on,
                       .write_count = *write_count,
                       .wakes_all = (*flags & kWakesAllFlag) != 0,
                       .drops_table = drops_table,
                       .header = *header,
                       .conditions = *conditions,
                       .answer = *answer,
                       .changes = bytes};
}

std::optional<std::string_view> take_condition(std::string_view& conditions) { return base::wire::take_bytes(conditions); }

std::optional<LoggedChange> take_change(std::string_view& changes) {
  const std::uint64_t number = base::take_varint(changes).value_or(UINT64_MAX);
  if (number >> kChangeFlagBits > changes.size()) return std::nullopt;
  const std::string_view row = changes.substr(0, number >> kChangeFlagBits);
  changes.remove_prefix(row.size());
  return LoggedChange{row, (number & kPutFlag) != 0, (number & kCachedFlag) != 0};
}

std::string_view command_in(std::string_view bytes) {
  if (!has_outcome(bytes)) return bytes;
  bytes.remove_prefix(1);
  return base::wire::take_bytes(bytes).value_or(std::string_view());
}

}  // namespace service
