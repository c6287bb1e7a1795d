// The replica's part in self-repair (repair.h).
#include "core/replica/repair.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/replica/replica.h"

namespace replica::inline lockstep_internal {

void Replica::on_store_failed(const base::Error& error) {
  if (is_fenced_) return;
  const bool is_damage = error.code == base::Code::damaged && options_.repair != nullptr && is_running();
  if (is_damage && options_.repair->on_store_damaged(error)) return fence();
  stop(error);
}

void Replica::fence() {
  ASSERT(options_.repair != nullptr);
  is_fenced_ = true;
  if (is_running()) wake();
}

// A sound member should win the election. But this one's log may be the only one that can.
void Replica::on_fenced_tick() {
  step(raft::Tick{election_jitter_ticks() + 2 * options_.election_ticks});
  static_cast<void>(proposals_.tick(2 * options_.election_ticks));
  wake();
}

void Replica::on_fenced_turn() {
  outgoing_.cancel_needless(*raft_, true);
  const bool is_named = incoming_.waits_for_log() && !writer_->has_waiting_store_mark() && writer_->write_under_way() == 0;
  if (is_named && !std::exchange(is_store_replaced_, true)) options_.repair->on_store_replaced();
  if (raft_->role() != raft::Role::leader) return asked_to_lead_.clear();
  const base::MemberId to = raft_->is_handing_over() ? base::MemberId::none : successor(asked_to_lead_);
  if (to == base::MemberId::none) return;
  asked_to_lead_.insert(to);
  step(raft::TransferLeadership{to});
}

bool Replica::ignore_when_fenced(const raft::Message& message) {
  if (const auto* const proposal = std::get_if<raft::ForwardedProposal>(&message)) {
    if (proposal->term == led_term_) proposals_.add_passed_on(*proposal);  // the next leader validates it
    return true;
  }
  return std::holds_alternative<raft::TimeoutNow>(message) || !has_room_for(message);
}

// The new store must hold every entry that the log has dropped.
std::unique_ptr<SnapshotSink> Replica::receive_when_fenced(base::MemberId from, const raft::Snapshot& snapshot) {
  if (snapshot.term < raft_->term() || snapshot.last.index < std::max(durable_.applied, base::LogIndex(1))) return nullptr;
  return incoming_.receive({from, snapshot}, durable_.generation, options_.repair);
}

// The log has the snapshot's last entry. It stays whole, because this member has acknowledged the later ones (Raft §7).
void Replica::name_new_store(base::EntryId last) {
  if (!raft_->log().contains(last) || last.index > std::min(raft_->committed(), raft_->persisted().index)) return;
  const base::StoreMark store = incoming_.begin_install();
  writer_->add_start(raft_->drop_through(raft_->log().last_dropped().index));
  writer_->add_store_mark(store);
}

void Replica::on_log_damaged(const wal::DamagedSegment& segment) {
  if (!is_running() || is_fenced_) return;
  drops_damaged_log_ = false;
  options_.repair->on_log_damaged(segment);
}

// Called once per tick. Each call writes a batch, so the WAL also leaves a damaged current segment.
void Replica::drop_damaged_entries() {
  const std::optional<base::LogIndex> damaged = writer_->log().damaged_through();
  drops_damaged_log_ = damaged.has_value();
  if (!damaged) return;
  if (durable_.applied < *damaged) machine_.want_durable();
  const base::LogIndex dropped = raft_->log().last_dropped().index;
  const base::LogIndex through = std::clamp(std::min(*damaged, durable_.applied), dropped, dropped.plus(options_.cut_entries_max));
  writer_->add_start(raft_->drop_through(through));
  if (through > dropped) world_.observer.on_event(io::LogTruncated{through});
}

}  // namespace replica
