// core/replica/repairer.h: the replica's own part in self-repair (repair.h).
//
//   a damaged store:        sound -> fenced -> the WAL names a new store, and the owner restarts the replica
//   a damaged WAL segment:  sound -> reported -> its entries are dropped, once the store holds them -> sound
//
// Invariants:
//   - Only a fenced replica reports a new store, once, and only after the WAL names it durably.
//   - A fenced leader asks each other voter in turn to take over.
//
// Nothing here is stored. The RepairListener records the fence, and the WAL's scrub finds a damaged segment again.
#pragma once

#include <set>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/replica/applier.h"
#include "core/replica/driver.h"
#include "core/replica/snapshots.h"

namespace replica::inline lockstep_internal {

class Repairer {
 public:
  // All references outlive it.
  Repairer(Driver& driver, const Applier& applier, Snapshots& snapshots) : driver_(driver), applier_(applier), snapshots_(snapshots) {}

  // The store has failed. Returns true if the replica goes on fenced, and false if it must stop.
  bool outlives(const base::Error& error);
  // As Replica::fence().
  void fence();
  // Call it at the end of each turn of a fenced replica.
  void on_fenced_turn();

  // As LogWriterListener::on_log_damaged().
  void on_log_damaged(const wal::DamagedSegment& segment);
  // As Replica::drop_damaged_log().
  void drop_damaged_log() { drops_damaged_log_ = true; }
  // Call it once per tick, unless the replica is fenced.
  void drop_damaged_entries();

  // Requires: the replica is running.
  void check_invariants() const;

 private:
  void hand_over();

  Driver& driver_;
  const Applier& applier_;
  Snapshots& snapshots_;
  bool is_store_replaced_ = false;
  bool drops_damaged_log_ = false;
  std::set<base::MemberId> asked_to_lead_;  // by this fenced leader
};

}  // namespace replica
