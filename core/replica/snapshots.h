// core/replica/snapshots.h: truncates the log, and serves the members that need what it has dropped, this one included.
//
// As a leader it sends snapshots (outgoing_snapshots.h), and then the entries after them, from the WAL if memory has dropped them
// (wal_read_queue.h). As a follower it receives a snapshot and installs it (incoming_snapshot.h).
//
// Invariants:
//   - The log drops only entries that are durable in the store, or in a snapshot that it names.
//   - A snapshot's store takes the place of the open one only after the WAL names it durably. A crash before that finds the old store.
//   - Nothing is applied, and the log is not truncated, from the decision to install a snapshot until its store is open.
//   - Only a leader has recipients. A fenced one drops them at the end of the turn.
#pragma once

#include <memory>
#include <optional>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/raft/raft.h"
#include "core/replica/applier.h"
#include "core/replica/driver.h"
#include "core/replica/incoming_snapshot.h"
#include "core/replica/outgoing_snapshots.h"
#include "core/replica/rate_limiter.h"
#include "core/replica/wal_read_queue.h"

namespace replica::inline lockstep_internal {

class Snapshots final : private IncomingSnapshotListener {
 public:
  // Both references outlive it. Unless a function says otherwise, it requires a running replica.
  Snapshots(Driver& driver, Applier& applier);

  // --- the log ---
  // Drops entries that the store has made durable (retention.h). No effect during an install.
  void truncate_log();
  // See Evaluator::logs_outcomes(). Call it with each tick.
  void withhold_entries_without_outcome();

  // --- as a leader ---
  // As Replica::send_snapshot(), at any stage.
  void send(base::MemberId to);
  // As TransportListener::on_snapshot_over().
  void on_sent(base::MemberId peer, const base::Status& status);
  void recall(const raft::Recall& recall) { recalls_.ask(recall, driver_.writer().log()); }
  // Call it after each step of Raft.
  void cancel_needless() { outgoing_.cancel_needless(driver_.raft()); }
  void cancel_all() { outgoing_.cancel_needless(driver_.raft(), true); }
  // Call these two once per tick. The second returns how fast the log may grow, or nullopt if no recipient limits that.
  void report_failed();
  std::optional<Rate> look_after_recipients();
  // Proposals wait because of that rate.
  void on_slowed() { outgoing_.on_slowed(); }

  // --- as a follower ---
  // As TransportListener::on_snapshot_offered().
  std::unique_ptr<SnapshotSink> on_offered(base::MemberId from, const raft::Snapshot& snapshot);
  // Call it at the end of each turn.
  void take_arrived();
  // Raft wants this snapshot to replace its log.
  void begin_install(const raft::Snapshot& snapshot);
  // Call it after each write of the WAL.
  void on_log_written();
  // An install has begun, and the state machine has not got its store yet.
  bool waits_for_log() const { return incoming_.waits_for_log(); }

  void check_invariants() const;

 private:
  void on_snapshot_arrived() override { driver_.wake(); }
  void on_snapshot_installed(const base::Result<base::StoreMark>& store) override;
  void on_recalled(const raft::Recalled& recalled);
  void keep_for_recipients();
  std::unique_ptr<SnapshotSink> receive_when_fenced(base::MemberId from, const raft::Snapshot& snapshot);
  void name_new_store(base::EntryId last);

  Driver& driver_;
  Applier& applier_;
  OutgoingSnapshots outgoing_;
  WalReadQueue recalls_;
  IncomingSnapshot incoming_;
  std::optional<base::LogIndex> last_without_outcome_;  // in the log; known once outcomes have begun
};

}  // namespace replica
