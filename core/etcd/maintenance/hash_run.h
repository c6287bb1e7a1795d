// core/etcd/maintenance/hash_run.h: computes the hash of this member's keys at a revision (HashKV), over several turns.
//   idle -> scanning -> idle
//
// For the revision of a recent compaction it returns the hash kept from that compaction (behaviour reference §8.2). It fails if a snapshot
// is installed meanwhile.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>

#include "core/etcd/errors.h"
#include "core/etcd/request/service_context.h"
#include "core/node/request/slice_queue.h"
#include "io/callback.h"
#include "storage/mvcc/hash.h"
#include "storage/mvcc/quick_hash.h"

namespace etcd::inline lockstep_internal {

// The compact revision as responses report it: -1 if the store was never compacted.
inline std::int64_t compact_revision_of(const mvcc::KvHash& hash) { return hash.compacted ? to_signed(*hash.compacted) : -1; }

// Metadata with which a standby asks for HashRun::start_quick(). etcd ignores it.
inline constexpr std::string_view kQuickHashMetadata = "lockstep-quick-hash";

// Called on a separate turn; may start the next run.
using OnHash = io::CallbackOf<void(const std::expected<mvcc::KvHash, ErrorId>& hash)>;

class HashRun final : private node::Sliced {
 public:
  HashRun(ServiceContext& context, node::SliceQueue& slices, OnHash on_hash) : context_(context), slices_(slices), on_hash_(on_hash) {}
  ~HashRun() { stop(); }

  // `revision` is the client's number. Requires: idle.
  void start(std::int64_t revision);
  // Starts to hash the current revision without reading rows (storage/mvcc/quick_hash.h).
  void start_quick();
  void stop();  // no callback follows; no effect when idle

 private:
  void run_slice() override;
  void end(const std::expected<mvcc::KvHash, ErrorId>& hash);

  ServiceContext& context_;
  node::SliceQueue& slices_;
  const OnHash on_hash_;
  std::int64_t revision_ = 0;
  base::Instant began_at_;
  base::StoreGeneration generation_;  // the generation of the store that is read
  std::optional<mvcc::HashScan> scan_;
  std::optional<mvcc::QuickHash> quick_;  // if a compaction overtakes it, scan_ takes over
};

}  // namespace etcd
