// storage/mvcc/record.h: what a row of the bucket `key` holds (docs/formats/key-rows.md).
//
// The value of a row is a serialized mvccpb.KeyValue, byte for byte what protobuf would write, so an answer is
// put together from rows without decoding them. A tombstone's record has the key alone.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace mvcc::inline lockstep_internal {

struct Record {
  std::string_view key = {};
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::int64_t version = 0;
  std::string_view value = {};
  std::int64_t lease = 0;
};

// Whether a row of this revision may hold the record. One without a version is a tombstone.
inline bool is_record_of(const Record& record, std::int64_t revision) {
  if (record.version == 0) return record.mod_revision == 0;
  return record.mod_revision == revision && record.version > 0 && record.create_revision > 0 && record.create_revision <= revision;
}

std::string encode(const Record& record);

// Views into `bytes`. `damaged` when these hold anything but the fields that encode() writes, or no key.
base::Result<Record> decode(std::string_view bytes);

// The field `value` with its tag and length, for sqlite::BackendOptions. The bytes around it are the same record without a value.
std::string_view bulk_of(std::string_view bytes);

}  // namespace mvcc
