// Decides how much of the log to retain after the store has made it durable.
#include <algorithm>
#include <chrono>
#include <optional>
#include <variant>

#include "core/base/mark.h"
#include "core/replica/replica.h"

namespace replica::inline lockstep_internal {

namespace {

// The limit for the log in memory and on disk. On a nearly full disk it is only a few segments, so lagging followers may need a snapshot.
std::uint64_t kept_bytes_of(const Options& options, const StateMachine& machine) {
  constexpr std::uint64_t kSegments = 4;
  return machine.is_short_of_space() ? std::min(options.kept_bytes_max, kSegments * options.wal.segment_bytes) : options.kept_bytes_max;
}

bool is_past(std::uint64_t eighths, const raft::Log& log, const Options& options, const StateMachine& machine) {
  return log.entry_count() * 8 > options.kept_entries_max * eighths || log.size_bytes() * 8 > kept_bytes_of(options, machine) * eighths;
}

}  // namespace

// The log of a busy cluster is always half full. If each entry beyond that requested a store sync, the store would do nothing else.
bool Replica::is_crowded() const { return is_past(5, raft_->log(), options_, machine_); }

// Drops the entries that are durable in the store, but retains some for lagging followers while there is space.
void Replica::truncate_log() {
  const raft::Log& log = raft_->log();
  const bool crowded = is_past(4, log, options_, machine_);
  // A joining member may read an old configuration whose only member is another one.
  const bool is_alone = raft_->configuration().members.size() == 1 && raft_->configuration().is_voter(identity_.member);
  if (!is_alone && !crowded) return;
  // A cluster drops only entries beyond half of the limits; a follower that needs those gets a snapshot. Above half of the byte limit it
  // drops everything that the store has, however large the entries are. An idle store reports no more progress, so a log that was still
  // full then would stay full.
  const base::LogIndex durable = std::max(durable_.applied, log.last_dropped().index);
  const std::uint64_t durable_entries = durable.since(log.last_dropped().index);
  const std::uint64_t half_of_them = std::min(log.entry_count(), options_.kept_entries_max / 2);
  const std::uint64_t catch_up = !is_alone ? half_of_them : crowded ? 0 : options_.catch_up_entries;
  base::LogIndex through = log.last_dropped().index.plus(durable_entries - std::min(durable_entries, catch_up));
  // A single member has no followers, so on a nearly full disk it retains only one segment.
  const bool gives_way = is_alone && machine_.is_short_of_space();
  if (!is_alone || gives_way) {
    const std::uint64_t kept = gives_way ? options_.wal.segment_bytes : kept_bytes_of(options_, machine_) / 2;
    through = std::max(through, std::min(durable, log.surplus_through(kept)));
  }
  const std::uint64_t count = through.since(log.last_dropped().index);
  if (count < options_.truncate_step_entries && !((crowded || gives_way) && count > 0)) return;
  if (count > options_.cut_entries_max) {  // later ticks drop the rest
    world_.observer.reached(base::Mark::log_cut_in_parts);
    through = log.last_dropped().index.plus(options_.cut_entries_max);
  }
  keep_for_recipients();
  if (through > outgoing_.oldest().value_or(through)) world_.observer.reached(base::Mark::snapshot_outlived_by_log);
  writer_->add_start(raft_->drop_through(through));
  world_.observer.on_event(io::LogTruncated{through});
}

// The receiver of a snapshot needs the entries after it, or it would need another snapshot immediately. So the WAL retains those entries
// while there is space, unless the disk is nearly full.
void Replica::keep_for_recipients() {
  wal::Wal& log = writer_->log();
  const std::optional<base::LogIndex> needed = machine_.is_short_of_space() ? std::nullopt : outgoing_.oldest();
  log.keep_behind(needed);
  raft_->recall_behind(needed ? std::optional(std::max(*needed, log.lost_through())) : std::nullopt);
  outgoing_.on_log_cut(raft_->log().recallable_behind());
}

void Replica::on_recalled(const raft::Recalled& recalled) {
  if (!is_running()) return;
  step(recalled);
  wake();
}

// Called once per tick. Only a leader has lagging followers.
void Replica::look_after_recipients() {
  if (raft_->role() != raft::Role::leader) proposals_.forget_forwarded();
  outgoing_.look(*raft_);
  keep_for_recipients();
  const raft::Log& log = raft_->log();
  const wal::Wal::Kept kept = writer_->log().kept();
  const WalSpace room{kept.bytes, kept.bytes_max, log.size_bytes() / std::max<std::uint64_t>(log.entry_count(), 1)};
  pace_.set(outgoing_.pace(log.last().index, room), world_.clock.now());
  if (!incoming_.is_installing()) truncate_log();
  if (!incoming_.is_installing() && drops_damaged_log_) drop_damaged_entries();
}

// Forwarded proposals wait in the same queue as local ones.
bool Replica::slow_down(const raft::Message& message) {
  const auto* const proposal = std::get_if<raft::ForwardedProposal>(&message);
  const bool is_queueing = pace_.rate() || is_refused_;
  if (proposal == nullptr || !is_queueing || raft_->role() != raft::Role::leader || proposal->term != raft_->term()) return false;
  for (const raft::ProposalItem& item : proposal->items) {
    if (item.kind != base::EntryKind::command || item.data == nullptr) return false;
  }
  proposals_.add(*proposal);
  return true;
}

// Requires: this member is the leader, and proposals are waiting.
Rate Replica::room_for_proposals() {
  constexpr base::Duration kPause = std::chrono::milliseconds(5);
  const Rate room = pace_.take_now(world_.clock.now());
  if (room.entries == 0) {
    world_.observer.reached(base::Mark::proposals_slowed);
    outgoing_.on_slowed();
    if (!pace_timer_.is_armed()) world_.clock.arm(pace_timer_, world_.clock.now() + kPause);
  }
  return {room.entries, std::min(room.bytes, options_.write_batch_bytes)};
}

}  // namespace replica
