#include "storage/mvcc/record.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/varint.h"
#include "core/base/proto_wire.h"

namespace mvcc::inline lockstep_internal {

namespace {

// Field numbers of mvccpb.KeyValue.
constexpr std::uint32_t kKey = 1;
constexpr std::uint32_t kCreateRevision = 2;
constexpr std::uint32_t kModRevision = 3;
constexpr std::uint32_t kVersion = 4;
constexpr std::uint32_t kValue = 5;
constexpr std::uint32_t kLease = 6;

constexpr std::size_t kOverheadBytesMax = 7 + 4 * 10 + 2 * 5;  // tags, numbers and lengths

// One field of `record` off the front of `in`; false when there is none that we write.
bool take_field(std::string_view& in, Record& record) {
  const std::optional<std::uint64_t> tag = base::take_varint(in);
  if (!tag) return false;
  if (*tag == base::wire::tag(kKey, base::wire::kBytes) || *tag == base::wire::tag(kValue, base::wire::kBytes)) {
    const std::optional<std::string_view> bytes = base::wire::take_bytes(in);
    if (bytes) (*tag == base::wire::tag(kKey, base::wire::kBytes) ? record.key : record.value) = *bytes;
    return bytes.has_value();
  }
  const std::optional<std::uint64_t> number = base::take_varint(in);
  if (!number) return false;
  const auto value = static_cast<std::int64_t>(*number);
  switch (*tag) {
    case base::wire::tag(kCreateRevision, base::wire::kVarint): record.create_revision = value; return true;
    case base::wire::tag(kModRevision, base::wire::kVarint): record.mod_revision = value; return true;
    case base::wire::tag(kVersion, base::wire::kVarint): record.version = value; return true;
    case base::wire::tag(kLease, base::wire::kVarint): record.lease = value; return true;
    default: return false;
  }
}

}  // namespace

std::string encode(const Record& record) {
  ASSERT(!record.key.empty());
  std::string out(record.key.size() + record.value.size() + kOverheadBytesMax, '\0');
  char* end = out.data();
  const auto put_number = [&end](std::uint32_t field, std::uint32_t type, auto number) {
    if (number != 0) end = base::put_varint(base::put_varint(end, base::wire::tag(field, type)), static_cast<std::uint64_t>(number));
  };
  const auto put_bytes = [&](std::uint32_t field, std::string_view bytes) {
    put_number(field, base::wire::kBytes, bytes.size());
    end = std::copy(bytes.begin(), bytes.end(), end);
  };
  put_bytes(kKey, record.key);
  put_number(kCreateRevision, base::wire::kVarint, record.create_revision);
  put_number(kModRevision, base::wire::kVarint, record.mod_revision);
  put_number(kVersion, base::wire::kVarint, record.version);
  put_bytes(kValue, record.value);
  put_number(kLease, base::wire::kVarint, record.lease);
  out.resize(static_cast<std::size_t>(end - out.data()));
  return out;
}

[[gnu::flatten]] base::Result<Record> decode(std::string_view bytes) {
  base::Result<Record> record = Record();  // the only object that is returned, so it is never copied
  bool is_valid = true;
  while (is_valid && !bytes.empty()) is_valid = take_field(bytes, *record);
  if (!is_valid) record = base::fail(base::Code::damaged, "a row of the bucket `key` is not a valid key-value record");
  else if (record->key.empty()) record = base::fail(base::Code::damaged, "a row of the bucket `key` has an empty key");
  return record;
}

std::string_view bulk_of(std::string_view bytes) {
  for (Record record; !bytes.empty();) {
    const std::string_view field = bytes;
    if (!take_field(bytes, record)) break;
    if (!record.value.empty()) return field.substr(0, field.size() - bytes.size());
  }
  return {};
}

}  // namespace mvcc
