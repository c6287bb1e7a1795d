// core/etcd/state/leases.h: the leases and the keys that hang on them, as the log has it (behaviour reference §5).
//
// When a lease runs out is its leader's matter (lessor.h); nothing here knows of time. A row of the bucket `lease` is a serialized
// leasepb.Lease; its id is a running number from 1, since lease ids take all 64 bits. What hangs on a lease is no row of its own: the
// newest record of a key names its lease.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/result.h"
#include "storage/mvcc/rows.h"
#include "storage/mvcc/store.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

enum class LeaseId : std::int64_t { none = 0 };  // a client's may be negative

inline constexpr std::int64_t kLeaseTtlMax = 9'000'000'000;  // seconds; as nanoseconds it still fits into 64 bits

using LeaseKeys = std::set<std::string, std::less<>>;

struct Lease {
  std::int64_t granted_ttl = 0;    // seconds
  std::int64_t remaining_ttl = 0;  // of the last checkpoint; 0: none since it was granted or renewed
  LeaseKeys keys;

  std::uint64_t row = 0;  // where it stands in the bucket,
  base::Hash128 hash;     // and what stands there

  std::uint64_t key_changes = 0;  // so often a key came or went, on this member
};

// Told what an entry does to leases, within it.
class LeaseListener {
 public:
  virtual void on_lease_granted(LeaseId id, const Lease& lease) = 0;
  virtual void on_lease_checkpointed(LeaseId id, const Lease& lease) = 0;
  virtual void on_lease_revoked(LeaseId id) = 0;  // it is gone

 protected:
  ~LeaseListener() = default;
};

class Leases {
 public:
  explicit Leases(sqlite::Backend& backend) : backend_(backend) {}

  // Null: nobody.
  void set_listener(LeaseListener* listener) { listener_ = listener; }

  // While the store opens: the records of the bucket `key`, and the rows of the bucket `lease`, each in order.
  void follow(mvcc::RowKind kind, const mvcc::Record& record);
  void on_row(const sqlite::RowView& row);
  // Once, after the last row. `damaged` when a row is no lease, or a key hangs on one that is not there.
  base::Status load();

  const Lease* find(LeaseId id) const;  // null: there is none
  // By id, ascending.
  const std::map<LeaseId, Lease>& all() const { return leases_; }

  // Within an entry. Requires: there is no such lease, and the id is not `none`.
  void grant(LeaseId id, std::int64_t ttl);
  // Within an entry of a standby, where no lease expires. Requires: there is such a lease.
  void set_ttl(LeaseId id, std::int64_t ttl);
  // Within an entry. A lease that is not there is passed over.
  void checkpoint(LeaseId id, std::int64_t remaining_ttl);
  // Within an entry, when its keys are gone. Requires: there is such a lease, and nothing hangs on it.
  void remove(LeaseId id);
  // What the entry that ends did to keys. Requires: each lease that a record names is there.
  void on_changes(const std::vector<mvcc::KeyChange>& changes);
  // The same of an entry that does more than one turn can tell: a part of it, again and again, and then that this was all.
  void on_some_changes(const std::vector<mvcc::KeyChange>& changes);
  void on_many_changes() { is_changing_ = false; }
  // What hangs on leases is a half of what an entry leaves: whoever wants to know it looks on a later turn.
  bool is_changing() const { return is_changing_; }

 private:
  LeaseKeys& keys_of(LeaseId id);  // to change them
  void attach(std::string_view key, LeaseId id);
  void detach(std::string_view key);
  void write(LeaseId id, Lease& lease, const base::Hash128* replaced);

  sqlite::Backend& backend_;
  LeaseListener* listener_ = nullptr;
  std::map<LeaseId, Lease> leases_;
  std::set<std::uint64_t> rows_;                          // of all leases
  std::map<std::string, LeaseId, std::less<>> attached_;  // invariant: what the leases' keys say, from the other side
  bool is_loaded_ = false;
  bool is_changing_ = false;
  base::Status status_;
};

}  // namespace etcd
