// core/service/state/idempotency_keys.h: gives a write that repeats an idempotency key its first response again.
//
//   $keys        (expiry, ID) -> (caller, key, hash of the request, response)
//   $key_timer   one timer, which erases the expired keys
//
// A key is one row, in the transaction of its write. The rows are ordered by their expiry, so they are erased in the order in which they were
// stored, which costs the store least. Each member finds them by their IDs through a KeyIndex in memory.
//
// A command can wait for any time in a frozen member, in a queue or in the network. So it says which cluster time its member knew, and is
// *void* if its key may have been stored and erased since then.
//
// Invariants: no key is erased before its expiry; no two rows have the same ID; the timer is set while there is a key.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/service/answer.h"
#include "core/service/command.h"
#include "core/service/schema.h"

namespace service::inline lockstep_internal {

class State;
class Transaction;

// The key of a row of `$keys`, and its parts. A malformed one counts as expired.
using ExpiryAndId = std::pair<lockstep::Time, std::uint64_t>;
std::string key_row(const ExpiryAndId& parts);
ExpiryAndId split_key_row(std::string_view row_key);

// A cryptographic hash, so that no caller can occupy the ID of another caller's key. It is never 0.
std::uint64_t key_id(std::string_view caller, std::string_view key);

// Has exactly the applied rows of `$keys`.
class KeyIndex {
 public:
  explicit KeyIndex(const lockstep::KeyOptions& options) : counts_callers_(options.caller_count_max != UINT32_MAX) {}

  // While the store opens, a large `value` lacks `omitted_bytes`, and with them its caller.
  void on_stored(std::string_view row_key, std::string_view value, std::size_t omitted_bytes = 0);
  void on_erased(std::string_view row_key);

  std::optional<lockstep::Time> expiry_of(std::uint64_t id) const;
  std::size_t size() const { return expiries_.size(); }

  // These may differ between members, so no entry's result depends on them.
  std::uint64_t memory_bytes() const { return (size() + callers_.size()) * kBytesPerKey + bytes_.size() * kBytesPerSecond; }
  // The size of the rows. It includes those that were erased in the last seconds before `now`, which the store may still count.
  std::uint64_t row_bytes(lockstep::Time now) const;
  // Returns 0 unless the service limits the keys of a caller.
  std::uint32_t count_of(std::string_view caller) const;

 private:
  static constexpr std::size_t kBytesPerKey = 24;  // with the unused part of the nodes
  static constexpr std::size_t kBytesPerSecond = 48;

  // A hash table would stop the loop when it grows.
  absl::btree_map<std::uint64_t, lockstep::Time> expiries_;  // by ID
  std::map<lockstep::Time, std::uint64_t> bytes_;            // by expiry, in whole seconds
  std::uint64_t total_bytes_ = 0;                            // their sum
  bool counts_callers_;
  absl::btree_map<std::uint64_t, std::uint64_t> callers_;  // their hashes, by ID
  absl::btree_map<std::uint64_t, std::uint32_t> counts_;   // by such a hash
};

// The command's key may have been stored and erased since its request arrived, so the write may have been executed.
bool is_void(const Command& command, lockstep::Time keys_erased_until);

// The keys within one transaction. Each command must have a key.
class IdempotencyKeys {
 public:
  IdempotencyKeys(const State& state, Transaction& rows);

  // Returns the answer if the write must not run: it is a retry, its key is another request's, or there are too many keys.
  std::optional<Answer> begin_write(const Command& command, std::string_view caller);
  // Requires: begin_write() returned nullopt.
  void end_write(const Command& command, std::string_view caller, std::string_view answer);
  // The timer has fired and was removed.
  void on_timer();

 private:
  struct Oldest {
    std::string row_key;
    lockstep::Time expiry = lockstep::Time::max();  // if there is no key
  };

  Oldest oldest();
  void set_timer(lockstep::Time expiry);
  bool is_full(const Command& command) const;

  const State& state_;
  const Schema& schema_;
  Transaction& rows_;
  const lockstep::Time now_;
};

}  // namespace service
