// core/etcd/watch/previous_value.h: what stood there before a change, for watchers that want to know.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

inline bool is_creation(const mvcc::Record& record, mvcc::Revision revision) { return record.create_revision == to_signed(revision); }

// The record that the key had at the revision before `revision`; empty when it had none, or that is compacted (behaviour reference §4.1).
// A key that is created there had none, although the same transaction may have deleted one of that name.
inline base::Result<std::string> value_before(mvcc::Store& store, std::string_view key, mvcc::Revision revision, bool is_creation) {
  if (is_creation) return std::string();
  const mvcc::Revision before = revision.previous();
  if (before < store.compacted()) return std::string();
  const std::optional<mvcc::KeyVersion> version = store.find(key, before);
  if (!version) return std::string();
  const base::Result<std::string_view> record = store.read(*version);
  if (!record) return base::fail(record.error());
  return std::string(*record);
}

}  // namespace etcd
