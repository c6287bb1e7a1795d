// sim/etcd/state/state_requests.h: draws requests at the boundaries of the model's current state.
//
// For example: the key right behind a live one, the revision just compacted, a limit equal to the number of keys, the lease that a key has.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/api/auth_types.pb.h"
#include "core/api/kv.pb.h"
#include "sim/etcd/state/state_reference.h"

namespace sim::etcd::inline lockstep_internal {

class StateRequests {
 public:
  // Returns a number below its argument. Zero is the simplest choice, so that a failure shrinks.
  using Below = std::function<std::uint64_t(std::uint64_t)>;

  // `reference` outlives it.
  StateRequests(const StateReference& reference, Below below) : state_(reference), below_(std::move(below)) {}

  // Valid by itself, as any entry that a member proposes.
  StateEntry entry();
  StateEntry compaction_entry();
  etcdserverpb::RangeRequest range();
  // Draws a transaction with only puts and deletes, some of them nested. It ends with the first that collides, if any does.
  etcdserverpb::TxnRequest txn_of_writes();
  // Adds root and two users with a role each, and enables authentication.
  static std::vector<StateEntry> entries_that_enable_auth();

 private:
  template <typename Value>
  Value one_of(const std::vector<Value>& values) {
    return values[below_(values.size())];
  }
  bool one_in(std::uint64_t count) { return below_(count) == count - 1; }
  std::int64_t draw_number_near(std::int64_t number) { return number + one_of<std::int64_t>({0, 1, -1}); }

  std::string key();
  std::string range_end(const std::string& key);
  std::int64_t revision();
  std::int64_t lease();
  etcdserverpb::PutRequest put();
  etcdserverpb::DeleteRangeRequest erase();
  etcdserverpb::Compare compare();
  etcdserverpb::TxnRequest txn(int depth);
  authpb::Permission permission(const std::string& role);
  StateEntry key_entry();
  StateEntry lease_entry();
  StateEntry alarm_entry();
  StateEntry auth_entry();

  const StateReference& state_;
  const Below below_;
};

}  // namespace sim::etcd
