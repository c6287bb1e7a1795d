// core/etcd/config.h: what a member is told at start, after flags and environment were parsed.
//
// Names and defaults are those of etcd's flags (behaviour reference §11.1). This is a plain struct, so the
// daemon and the simulator fill the same one. Whatever the text of a URL decides, such as the address to
// bind, has been resolved by whoever fills it in.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/etcd/limits.h"
#include "core/etcd/token_provider.h"
#include "core/node/config.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {


// The node's sizes and delays, and those of keys, watchers and leases.
struct Tuning : node::Tuning {
  std::uint64_t range_slice_keys = 5'000;  // what a turn does at most of one Range or RangeStream, about half a millisecond; ScanBudget
  std::uint64_t range_slice_rows = 90;     // and of a HashKV; HashBudget
  std::uint64_t range_slice_bytes = 256U << 10U;
  std::uint64_t slice_steps_max = io::Slice::kNoLimit;  // of a transaction or an entry; otherwise slices end by the time that they take
  std::uint64_t range_at_once_us = 2'500;  // of work that a turn has done: whoever may read after it waits for the next one; io/budget.h
  std::uint64_t range_part_bytes = 1U << 20U;  // a large answer is kept, and sent, in parts of about this size
  std::uint64_t index_block_size = 64;         // keys in a leaf of the index; mvcc::kBlockSize
  std::uint64_t watch_slice_rows = 1'000;            // what a turn reads of history for watchers that catch up
  std::uint64_t watch_slice_bytes = 1U << 20U;       // likewise, or gathers for all of them together
  std::uint64_t walk_step_items = 10'000;            // what a turn does of a walk over leases or watchers, if it has the time; io/slice.h
  base::Duration lease_checkpoint_interval = std::chrono::minutes(5);  // behaviour reference §5.1
  std::uint64_t renewals_per_connection = std::uint64_t{1} << 30U;  // that members pass on to their leader: HTTP/2 has ids for no more
  base::Duration auto_compaction_interval = std::chrono::minutes(5);  // of the mode `revision`; behaviour reference §8.4
  base::Duration watch_gather_delay = std::chrono::milliseconds(10);  // watchers that fall behind within this time share one scan
  Limits limits;
};

// What the leader compacts by itself (behaviour reference §8.4).
struct AutoCompaction {
  enum class Mode : std::uint8_t { off, periodic, revision };
  Mode mode = Mode::off;
  base::Duration period{};     // periodic: history of so long is kept
  std::int64_t revisions = 0;  // revision: so many are kept
};

// Of users and what proves that a client is one (behaviour reference §6.4).
struct AuthConfig {
  unsigned bcrypt_cost = 10;                                  // 4 to 31
  base::Duration token_ttl = std::chrono::seconds(300);       // of simple tokens
  std::shared_ptr<const TokenProvider> tokens;                // null: simple ones
  bool has_users_of_certificates = false;                     // --client-cert-auth: a name in a client's certificate is a user
};

struct StandbyLimits {
  std::uint64_t step_items = 256;            // rows or leases in one log entry, up to kStepItemsMax
  std::uint64_t step_bytes = 512U << 10U;    // the last row may exceed it
  std::uint64_t buffered_bytes = 4U << 20U;  // received from the source and not yet processed; above it the stream is not read
  std::uint64_t response_bytes = 8U << 20U;  // after a larger response, the watch asks for fragments
};

// The cluster that a standby follows (docs/replace-etcd/standby.md).
struct StandbyConfig {
  std::vector<io::Address> source;  // client endpoints; empty: this member does not make its cluster a standby
  std::string user;                 // empty: do not log in
  std::string password;
  base::Duration check_interval = std::chrono::minutes(1);  // between comparisons of the hashes
  StandbyLimits limits;
};

struct FeatureGate {
  std::string name;
  std::string stage;  // ALPHA or BETA
  bool is_enabled = false;
};

struct ServerConfig : node::Config {
  std::uint64_t max_txn_ops = 128;                // operations of one transaction
  std::uint64_t compaction_batch_limit = 1000;    // versions that one slice of revision compaction drops
  base::Duration compaction_sleep_interval = std::chrono::milliseconds(10);  // between slices
  AutoCompaction auto_compaction;
  base::Duration watch_progress_notify_interval = std::chrono::minutes(10);  // for watchers that want to hear even when there is nothing; at least 100 ms
  std::vector<FeatureGate> feature_gates;  // for metrics: all that there are
  AuthConfig auth;
  std::string warning_without_authentication;  // logged at each start if authentication is disabled; empty: none
  StandbyConfig standby;
  // Comparisons of the members' keys (behaviour reference §8.3).
  base::Duration corrupt_check_time{};      // between those that the leader makes; 0: none
  bool initial_corrupt_check = false;       // the feature gate InitialCorruptCheck: a member compares itself with the others before it serves
  bool compact_hash_check = false;          // the feature gate CompactHashCheck, with this time:
  base::Duration compact_hash_check_time = std::chrono::minutes(1);

  base::Duration downgrade_check_time = std::chrono::seconds(5);  // between the leader's looks whether a downgrade is over; 0: none

  bool lease_checkpoint = false;  // the feature gate LeaseCheckpoint: what remains of long leases outlives their leader

  Tuning tuning;

  // Behaviour reference §5.1, in seconds: one and a half election timeouts, so that a lease outlives the loss of a leader.
  std::int64_t lease_ttl_min() const;
};

// As node::validate().
base::Status validate(const ServerConfig& config);

}  // namespace etcd
