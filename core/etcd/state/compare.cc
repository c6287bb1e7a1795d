#include "core/etcd/state/compare.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "io/work_list.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::Compare;

namespace {

template <typename T>
int compare_order(const T& stored, const T& operand) {
  if (stored == operand) return 0;
  return stored < operand ? -1 : 1;
}

// What is stored with what is given. An operand of another kind than the target counts as 0 or empty, and
// against a target that nobody knows everything is equal.
int compare_order(const mvcc::Record& stored, const Compare& compare) {
  switch (static_cast<int>(compare.target())) {
    case Compare::VERSION: return compare_order(stored.version, compare.version());
    case Compare::CREATE: return compare_order(stored.create_revision, compare.create_revision());
    case Compare::MOD: return compare_order(stored.mod_revision, compare.mod_revision());
    case Compare::VALUE: return compare_order(stored.value, std::string_view(compare.value()));
    case Compare::LEASE: return compare_order(stored.lease, compare.lease());
    default: return 0;
  }
}

bool holds_of(const mvcc::Record& stored, const Compare& compare) {
  const int order = compare_order(stored, compare);
  switch (static_cast<int>(compare.result())) {
    case Compare::EQUAL: return order == 0;
    case Compare::NOT_EQUAL: return order != 0;
    case Compare::GREATER: return order > 0;
    case Compare::LESS: return order < 0;
    default: return true;  // a result that nobody knows
  }
}

base::Result<bool> holds_of(mvcc::Store& store, std::string_view key, const mvcc::KeyVersion& version,
                            const Compare& compare) {
  if (compare.target() != Compare::VALUE && compare.target() != Compare::LEASE) {
    return holds_of(mvcc::Record{.key = key,
                                 .create_revision = to_signed(version.created),
                                 .mod_revision = to_signed(version.modified),
                                 .version = static_cast<std::int64_t>(version.version)},
                    compare);
  }
  const base::Result<std::string_view> bytes = store.read(version);
  if (!bytes) return base::fail(bytes.error());
  const base::Result<mvcc::Record> record = mvcc::decode(*bytes);
  if (!record) return base::fail(record.error());
  return store.replay_hook().verdict(holds_of(*record, compare));
}

}  // namespace

base::Result<std::optional<bool>> Comparison::run(mvcc::Store& store, const Compare& compare, mvcc::Revision at, const io::Slice& slice) {
  store.budget().pay(io::Work::operation);
  const bool holds_of_nothing = compare.target() != Compare::VALUE && holds_of(mvcc::Record(), compare);
  if (compare.range_end().empty()) {
    const std::optional<mvcc::KeyVersion> found = store.find(compare.key(), at);
    if (!found) return std::optional(holds_of_nothing);
    const base::Result<bool> one = holds_of(store, compare.key(), *found, compare);
    return one ? base::Result<std::optional<bool>>(*one) : base::fail(one.error());
  }
  if (next_key_.empty()) next_key_ = compare.key();
  base::Result<bool> holds = true;  // of the keys of this slice
  const std::optional<std::string> next =
      store.visit_slice({next_key_, compare.range_end()}, at, slice.left(io::Work::key_seen), [&](std::string_view key, const mvcc::KeyVersion& version) {
        has_found_ = true;
        holds = holds_of(store, key, version, compare);
        return holds && *holds && !slice.is_over();
      });
  if (!holds) return base::fail(holds.error());
  if (*holds && next) {
    next_key_ = *next;
    return std::optional<bool>();
  }
  const bool has_found = std::exchange(has_found_, false);
  next_key_.clear();
  return std::optional(has_found ? *holds : holds_of_nothing);
}

}  // namespace etcd
