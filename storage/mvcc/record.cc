#include "storage/mvcc/record.h"

#include "core/base/assert.h"
#include "core/base/varint.h"
#include "core/base/proto_wire.h"

namespace mvcc {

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
  std::string out;
  out.reserve(record.key.size() + record.value.size() + kOverheadBytesMax);
  base::wire::append_bytes(out, kKey, record.key);
  base::wire::append_int64(out, kCreateRevision, record.create_revision);
  base::wire::append_int64(out, kModRevision, record.mod_revision);
  base::wire::append_int64(out, kVersion, record.version);
  base::wire::append_bytes(out, kValue, record.value);
  base::wire::append_int64(out, kLease, record.lease);
  return out;
}

base::Result<Record> decode(std::string_view bytes) {
  Record record;
  while (!bytes.empty()) {
    if (!take_field(bytes, record)) {
      return base::fail(base::Code::damaged, "a row of the bucket `key` is not a valid key-value record");
    }
  }
  if (record.key.empty()) return base::fail(base::Code::damaged, "a row of the bucket `key` has an empty key");
  return record;
}

}  // namespace mvcc
