// core/replica/repair.h: how a replica outlives its store (docs/decisions/0012-self-repair.md).
//
// A *fenced* replica keeps its log, and with it its promises: it votes and acknowledges entries. It applies nothing, sends no snapshot and
// drops no entry. It campaigns late, and hands over if it wins. Once the log names a new store, its owner restarts it.
#pragma once

#include <memory>
#include <optional>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/replica/snapshot.h"
#include "storage/wal/wal.h"

namespace replica::inline lockstep_internal {

// Called from within the replica, which is not reentrant.
class RepairListener {
 public:
  // Asked before the store is opened. Returns the reason if it was fenced earlier.
  virtual std::optional<base::Error> fence_of(base::MemberId member, base::StoreGeneration store) = 0;
  // Returns true if the replica should go on fenced. Otherwise it stops with this error.
  virtual bool on_store_damaged(const base::Error& error) = 0;
  // A fenced replica calls this instead of StateMachine::receive_snapshot().
  virtual std::unique_ptr<SnapshotSink> receive_store(base::MemberId from, const base::StoreMark& mark) = 0;
  // The log durably names that store.
  virtual void on_store_replaced() = 0;
  // The scrub found damage in a WAL segment. The replica still has its entries in memory, and waits for Replica::drop_damaged_log().
  virtual void on_log_damaged(const wal::DamagedSegment& segment) = 0;

 protected:
  ~RepairListener() = default;
};

}  // namespace replica
