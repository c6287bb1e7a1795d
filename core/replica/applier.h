// core/replica/applier.h: feeds committed entries to the state machine, in slices, and responds to their proposers.
//
//   last dropped ... durable in the store ... applied ... committed, and durable in this member's WAL
//
// Invariants, unless the replica is fenced:
//   - The store is never ahead of the WAL: an entry is applied only once it is committed, and durable in this member's own WAL.
//   - The store's durable mark is not above the applied index, and neither ever decreases.
//   - The log has every entry that is not applied yet. The exception is the install of a snapshot, during which nothing is applied.
//
// A crash loses all of this state. The next start applies the entries after the store's mark again.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/log_entry.h"
#include "core/raft/message.h"
#include "core/replica/amendments.h"
#include "core/replica/driver.h"
#include "core/replica/proposals.h"

namespace replica::inline lockstep_internal {

class Applier {
 public:
  explicit Applier(Driver& driver) : driver_(driver) {}

  // `state` is what the WAL had, and `applied` what the store has. Requires: Raft has started.
  void begin(const wal::State& state, base::LogIndex applied);

  base::EntryId applied() const { return applied_; }
  const base::StoreMark& durable() const { return durable_; }
  // The next entry is committed, but the state machine's gate or an uncommitted amendment holds it back.
  bool is_held() const { return pause_ == Pause::held; }
  bool is_installing() const { return is_installing_; }

  // Applies as many entries as one turn allows. The proposers among `proposals` get their responses.
  void apply_slice(Proposals& proposals);
  // Whether the next slice could apply more without waiting for anything.
  bool has_more() const { return pause_ == Pause::none && applied_.index < limit(); }

  // These three follow the outputs of Raft.
  void on_appended(std::span<const base::Entry> entries);
  void observe_commits();
  // As Amendments::limit_commit().
  void limit_commit(raft::Message& message) const;

  void on_durable(const base::StoreMark& mark);
  // The log begins after a snapshot from now on.
  void on_log_replaced(base::LogIndex last_dropped);
  // Nothing is applied between these two calls. `store` is the snapshot's.
  void begin_install();
  void end_install(const base::StoreMark& store);
  // Takes the place of end_install() if the replica stops or is fenced instead.
  void abandon_install() { is_installing_ = false; }

  // As in Replica.
  std::optional<std::vector<std::string_view>> amendments_of(base::LogIndex entry) const;
  // Whether this member takes the message, which may make its log longer.
  bool has_room_for(const raft::Message& message) const;
  bool accepts_snapshot() const { return gate_ == nullptr || gate_->accepts_snapshot(); }
  // Whether a snapshot that ends there would take this member past the entry that is held.
  bool passes_held_entry(base::EntryId snapshot_last) const { return is_held() && snapshot_last.index > applied_.index; }

  // Requires: the replica is running.
  void check_invariants() const;

 private:
  // Why the last slice has ended early.
  enum class Pause : std::uint8_t { none, store_is_full, held };

  base::LogIndex limit() const;
  bool is_store_full() const;
  bool is_log_full() const;
  bool admits(const base::Entry& entry);
  void apply_one(const base::Entry& entry, Proposals& proposals);
  base::Result<Effect> begin_entry(const base::Entry& entry, const Proposals& proposals);
  std::string* wanted_response() { return request_id_ != 0 ? &response_ : nullptr; }

  Driver& driver_;
  base::EntryId applied_;
  base::StoreMark durable_;
  base::LogIndex commit_observed_;  // the observer knows of the commits up to here
  Pause pause_ = Pause::none;
  bool is_installing_ = false;
  std::uint64_t request_id_ = 0;  // of the entry that is being applied, perhaps over several turns; 0: its proposer is not here
  std::string response_;          // to that request
  ApplyGate* gate_ = nullptr;     // the state machine's
  Amendments amendments_;         // empty without a gate
};

}  // namespace replica
