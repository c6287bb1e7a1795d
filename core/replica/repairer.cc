#include "core/replica/repairer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/assert.h"

namespace replica::inline lockstep_internal {

void Repairer::check_invariants() const {
  ASSERT(!is_store_replaced_ || driver_.is_fenced());
  ASSERT(!is_store_replaced_ || snapshots_.waits_for_log());
  ASSERT(asked_to_lead_.empty() || driver_.is_fenced());
}

bool Repairer::outlives(const base::Error& error) {
  if (driver_.is_fenced()) return true;
  RepairListener* const listener = driver_.options.repair;
  const bool is_damage = error.code == base::Code::damaged && listener != nullptr && driver_.is_running();
  if (!is_damage || !listener->on_store_damaged(error)) return false;
  fence();
  return true;
}

void Repairer::fence() {
  ASSERT(driver_.options.repair != nullptr);
  driver_.fence();
  if (driver_.is_running()) driver_.wake();
}

void Repairer::on_fenced_turn() {
  ASSERT(driver_.is_fenced());
  snapshots_.cancel_all();
  const LogWriter& writer = driver_.writer();
  const bool is_named = snapshots_.waits_for_log() && !writer.has_waiting_store_mark() && writer.write_under_way() == 0;
  if (is_named && !std::exchange(is_store_replaced_, true)) driver_.options.repair->on_store_replaced();
  hand_over();
}

void Repairer::hand_over() {
  if (!driver_.leads()) return asked_to_lead_.clear();
  if (driver_.raft().is_handing_over() || !driver_.is_running()) return;
  const base::MemberId to = driver_.raft().successor(asked_to_lead_);
  if (to == base::MemberId::none) return;
  asked_to_lead_.insert(to);
  driver_.step(raft::TransferLeadership{to});
}

void Repairer::on_log_damaged(const wal::DamagedSegment& segment) {
  if (!driver_.is_running() || driver_.is_fenced()) return;
  drops_damaged_log_ = false;
  driver_.options.repair->on_log_damaged(segment);
}

// Each call writes a batch, so the WAL also leaves a damaged current segment.
void Repairer::drop_damaged_entries() {
  if (!drops_damaged_log_ || applier_.is_installing()) return;
  const std::optional<base::LogIndex> damaged = driver_.writer().log().damaged_through();
  drops_damaged_log_ = damaged.has_value();
  if (!damaged) return;
  const base::LogIndex durable = applier_.durable().applied;
  if (durable < *damaged) driver_.machine.want_durable();
  const base::LogIndex dropped = driver_.raft().log().last_dropped().index;
  const base::LogIndex through = std::clamp(std::min(*damaged, durable), dropped, dropped.plus(driver_.options.cut_entries_max));
  driver_.writer().add_start(driver_.raft().drop_through(through));
  if (through > dropped) driver_.world.observer.on_event(io::LogTruncated{through});
}

}  // namespace replica
