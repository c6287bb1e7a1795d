#include "core/service/command.h"

#include <array>
#include <utility>

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/proto_wire.h"
#include "core/base/varint.h"
#include "core/service/outcome.h"

namespace service::inline lockstep_internal {

namespace {

// No protobuf message begins with these bytes, because no field has the number zero.
constexpr char kFingerprintMarker = '\0';
constexpr char kFieldsHashMarker = '\1';

// A command begins with its kind and its stamp.
constexpr std::size_t kStampEnd = 1 + 2 * sizeof(std::uint64_t);

// The author of a CrashCommand.
constexpr std::uint64_t kByCluster = 1;
constexpr std::uint64_t kByOperator = 2;

// A schema precedes the hooks in the form of a hook of this version, at which earlier releases stop.
constexpr std::uint64_t kSchemaMarker = std::uint64_t{1} << 32U;

static_assert(kEntryWithOutcome == static_cast<std::uint8_t>(CommandKind::release_timers) + 1);

void append_call_key(std::string& bytes, const CallKey& key) {
  base::append_varint(bytes, key.id);
  base::append_varint(bytes, static_cast<std::uint64_t>(key.lifetime.count()));
  base::append_varint(bytes, key.count_max);
  base::append_varint(bytes, key.text.size());
  bytes.append(key.text);
}

std::optional<CallKey> take_call_key(std::string_view& payload) {
  constexpr std::uint64_t kLifetimeMaxMs = std::uint64_t{1} << 40U;  // fits in nanoseconds
  const std::optional<std::uint64_t> id = base::take_varint(payload);
  const std::optional<std::uint64_t> lifetime = base::take_varint(payload);
  const std::optional<std::uint64_t> count_max = base::take_varint(payload);
  const std::optional<std::string_view> text = base::wire::take_bytes(payload);
  if (!id || !lifetime || *lifetime > kLifetimeMaxMs || !count_max || !text) return std::nullopt;
  return CallKey{*text, *id, std::chrono::milliseconds(*lifetime), *count_max};
}

std::string_view take_schema(std::string_view& payload) {
  std::string_view rest = payload;
  const std::optional<std::string_view> schema = base::take_varint(rest) == kSchemaMarker ? base::wire::take_bytes(rest) : std::nullopt;
  if (schema) payload = rest;
  return schema.value_or(std::string_view());
}

}  // namespace

bool is_service_command(std::string_view bytes) {
  return !bytes.empty() && CommandKind(bytes.front()) >= CommandKind::call && CommandKind(bytes.front()) <= CommandKind{kEntryWithOutcome};
}

bool is_call(std::string_view bytes) {
  return bytes.starts_with(static_cast<char>(CommandKind::call)) || bytes.starts_with(char{kCallWithKey});
}

std::string encode(const Command& command) {
  std::array<char, kStampEnd + 3 * base::kVarintBytesMax> head{static_cast<char>(command.kind)};
  write_stamp(head, command.stamp);
  char* end = head.data() + kStampEnd;
  for (const std::uint64_t number : {command.session, command.number, std::uint64_t{command.name.size()}})
    end = base::put_varint(end, number);

  std::string bytes;
  bytes.reserve(head.size() + command.name.size() + command.payload.size());
  bytes.append(std::string_view(head.data(), end)).append(command.name);
  if (command.key) {
    ASSERT(command.kind == CommandKind::call);
    ASSERT(command.session == 0);
    bytes.front() = char{kCallWithKey};
    append_call_key(bytes, *command.key);
  }
  if (command.fingerprint) {
    bytes.push_back(kFingerprintMarker);
    base::ByteWriter(bytes).u32(*command.fingerprint);
  }
  if (command.fields_hash) {
    ASSERT(command.fingerprint.has_value());
    bytes.push_back(kFieldsHashMarker);
    base::ByteWriter(bytes).u32(*command.fields_hash);
  }
  bytes.append(command.payload);
  return bytes;
}

std::optional<Command> decode(std::string_view bytes) {
  bytes = command_in(bytes);
  if (!is_service_command(bytes) || has_outcome(bytes)) return std::nullopt;
  base::ByteReader reader(bytes);
  const auto kind = CommandKind{reader.u8()};
  const auto monotonic = static_cast<std::int64_t>(reader.u64());
  const auto wall = static_cast<std::int64_t>(reader.u64());
  std::string_view rest = reader.raw(reader.remaining());
  const std::optional<std::uint64_t> session = base::take_varint(rest);
  const std::optional<std::uint64_t> number = base::take_varint(rest);
  const std::optional<std::uint64_t> name_size = base::take_varint(rest);
  if (!reader.ok() || !session || !number || !name_size || *name_size > rest.size()) return std::nullopt;
  Command command{
      kind, *session, *number, rest.substr(0, *name_size), rest.substr(*name_size), {base::Instant(base::Duration(monotonic)), {wall}}};
  if (kind == CommandKind{kCallWithKey}) {
    command.kind = CommandKind::call;
    command.key = take_call_key(command.payload);
    if (!command.key || command.session != 0) return std::nullopt;
  }
  if (command.payload.starts_with(kFingerprintMarker)) {
    base::ByteReader payload(command.payload.substr(1));
    command.fingerprint = payload.u32();
    if (payload.ok() && command.payload.substr(1 + sizeof(std::uint32_t)).starts_with(kFieldsHashMarker)) {
      static_cast<void>(payload.u8());
      command.fields_hash = payload.u32();
    }
    if (!payload.ok()) return std::nullopt;
    command.payload = payload.raw(payload.remaining());
  }
  return command;
}

void write_stamp(std::span<char> bytes, const Stamp& stamp) {
  std::size_t at = 1;
  for (const std::int64_t number : {stamp.monotonic.since_start().count(), stamp.wall.nanoseconds}) {
#pragma GCC unroll 8  // into one store
    for (unsigned shift = 0; shift < 64; shift += 8) bytes[at++] = static_cast<char>(number >> shift);
  }
}

// Each of these payloads begins with a varint that is not zero, which is the marker of a fingerprint.

std::string encode_hooks(const std::vector<NamedHook>& hooks, std::string_view schema) {
  std::string payload;
  if (!schema.empty()) {
    base::append_varint(payload, kSchemaMarker);
    base::append_varint(payload, schema.size());
    payload.append(schema);
  }
  for (const NamedHook& hook : hooks) {
    ASSERT(hook.version > 0);
    base::append_varint(payload, hook.version);
    base::append_varint(payload, hook.name.size());
    payload.append(hook.name);
  }
  return payload;
}

std::string_view schema_in(std::string_view payload) { return take_schema(payload); }

std::optional<std::vector<NamedHook>> decode_hooks(std::string_view payload) {
  take_schema(payload);
  std::vector<NamedHook> hooks;
  while (!payload.empty()) {
    const std::optional<std::uint64_t> version = base::take_varint(payload);
    const std::optional<std::uint64_t> size = base::take_varint(payload);
    if (!version || *version > UINT32_MAX || !size || *size > payload.size()) return std::nullopt;
    hooks.push_back({static_cast<std::uint32_t>(*version), payload.substr(0, *size)});
    payload.remove_prefix(*size);
  }
  return hooks;
}

std::string encode_result(std::string_view outbox, const OutboxResult& result, std::uint64_t build) {
  ASSERT(!result.row.empty());
  std::string bytes = encode({CommandKind::outbox_result, build, result.may_grow ? 0U : 1U, outbox});
  base::append_varint(bytes, result.row.size());
  bytes.append(result.row).append(result.response);
  return bytes;
}

std::optional<OutboxResult> decode_result(const Command& command) {
  std::string_view payload = command.payload;
  const std::optional<std::uint64_t> size = base::take_varint(payload);
  if (!size || *size > payload.size()) return std::nullopt;
  return OutboxResult{std::string(payload.substr(0, *size)), payload.substr(*size), command.number == 0};
}

std::string encode_crash_command(const CrashCommand& command) {
  ASSERT(is_about_crash(command.kind));
  const std::uint64_t number = command.kind == CommandKind::count_crash ? command.request : command.entry.value();
  std::string bytes = encode(Command{command.kind, 0, number, command.handler});
  base::append_varint(bytes, command.is_by_operator ? kByOperator : kByCluster);
  base::append_varint(bytes, command.step);
  base::append_varint(bytes, command.id);
  for (const std::uint64_t build : command.builds) base::append_varint(bytes, build);
  return bytes;
}

std::optional<CrashCommand> decode_crash_command(std::string_view bytes) {
  const std::optional<Command> outer = decode(bytes);
  if (!outer || !is_about_crash(outer->kind) || outer->session != 0) return std::nullopt;
  std::string_view payload = outer->payload;
  const std::optional<std::uint64_t> author = base::take_varint(payload);
  const std::optional<std::uint64_t> step = base::take_varint(payload);
  const std::optional<std::uint64_t> id = base::take_varint(payload);
  if (!author || !step || !id) return std::nullopt;
  if (*author != kByCluster && *author != kByOperator) return std::nullopt;
  CrashCommand command{outer->kind, base::LogIndex(outer->number), outer->name, *step, author == kByOperator, *id};
  if (command.kind == CommandKind::count_crash) command.request = std::exchange(command.entry, {}).value();
  while (!payload.empty()) {
    const std::optional<std::uint64_t> build = base::take_varint(payload);
    if (!build) return std::nullopt;
    command.builds.insert(*build);
  }
  return command;
}

bool is_amendment(std::string_view bytes) {
  if (bytes.empty()) return false;
  const auto kind = CommandKind(bytes.front());
  return kind == CommandKind::skip || kind == CommandKind::retry || kind == CommandKind::confirm_error;
}

}  // namespace service
