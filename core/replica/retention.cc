// How much of the log stays behind the store.
#include <algorithm>
#include <chrono>
#include <optional>
#include <variant>

#include "core/base/mark.h"
#include "core/replica/replica.h"

namespace replica {

namespace {

// What the log may keep in memory and on the disk. Of a disk that is nearly full it gets no more than some segments, so that those who lag
// behind may need a snapshot instead.
std::uint64_t kept_bytes_of(const Options& options, const StateMachine& machine) {
  constexpr std::uint64_t kSegments = 4;
  return machine.is_short_of_space() ? std::min(options.kept_bytes_max, kSegments * options.wal.segment_bytes) : options.kept_bytes_max;
}

bool is_past(std::uint64_t eighths, const raft::Log& log, const Options& options, const StateMachine& machine) {
  return log.entry_count() * 8 > options.kept_entries_max * eighths || log.size_bytes() * 8 > kept_bytes_of(options, machine) * eighths;
}

}  // namespace

// The log of a busy group is always half full. A store that were asked for each entry beyond would do nothing but sync.
bool Replica::is_crowded() const { return is_past(5, raft_->log(), options_, machine_); }

// Drops what the store holds durably, but leaves some for members that lag, while there is room for it.
void Replica::truncate_log() {
  const raft::Log& log = raft_->log();
  const bool crowded = is_past(4, log, options_, machine_);
  // One that joins may read in its log of a group of one that was not it.
  const bool is_alone = raft_->configuration().members.size() == 1 && raft_->configuration().is_voter(identity_.member);
  if (!is_alone && !crowded) return;
  // A group drops only what lies beyond half of the bounds: whoever needs that gets a snapshot. Beyond half of the bytes all goes that the
  // store has, however large each entry is: when it is at rest it says no more, and a log that were still full then would stay so.
  const base::LogIndex durable = std::max(durable_.applied, log.last_dropped().index);
  const std::uint64_t durable_entries = durable.since(log.last_dropped().index);
  const std::uint64_t half_of_them = std::min(log.entry_count(), options_.kept_entries_max / 2);
  const std::uint64_t catch_up = !is_alone ? half_of_them : crowded ? 0 : options_.catch_up_entries;
  base::LogIndex through = log.last_dropped().index.plus(durable_entries - std::min(durable_entries, catch_up));
  // And who is alone has nobody that lags: on a disk that is nearly full a segment is all that it keeps.
  const bool gives_way = is_alone && machine_.is_short_of_space();
  if (!is_alone || gives_way) {
    const std::uint64_t kept = gives_way ? options_.wal.segment_bytes : kept_bytes_of(options_, machine_) / 2;
    through = std::max(through, std::min(durable, log.surplus_through(kept)));
  }
  const std::uint64_t count = through.since(log.last_dropped().index);
  if (count < options_.truncate_step_entries && !((crowded || gives_way) && count > 0)) return;
  if (count > options_.cut_entries_max) {  // the rest goes with the next ticks
    world_.observer.reached(base::Mark::log_cut_in_parts);
    through = log.last_dropped().index.plus(options_.cut_entries_max);
  }
  keep_for_recipients();
  if (through > outgoing_.oldest().value_or(through)) world_.observer.reached(base::Mark::snapshot_outlived_by_log);
  writer_->add_start(raft_->drop_through(through));
  world_.observer.on_event(io::LogTruncated{through});
}

// Who gets a snapshot needs what comes behind it, or the next one would be due when this one arrives. What the log drops of that stays on the
// disk, while there is room; a disk that is nearly full has a better use for its own.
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

// Once a tick. Only a leader has any.
void Replica::look_after_recipients() {
  if (raft_->role() != raft::Role::leader) proposals_.forget_forwarded();
  outgoing_.look(*raft_);
  keep_for_recipients();
  const raft::Log& log = raft_->log();
  const wal::Wal::Kept kept = writer_->log().kept();
  const WalSpace room{kept.bytes, kept.bytes_max, log.size_bytes() / std::max<std::uint64_t>(log.entry_count(), 1)};
  pace_.set(outgoing_.pace(log.last().index, room), world_.clock.now());
  if (!incoming_.is_installing()) truncate_log();
}

// What others propose waits in the same queue as what is proposed here.
bool Replica::slow_down(const raft::Message& message) {
  const auto* const proposal = std::get_if<raft::ForwardedProposal>(&message);
  if (proposal == nullptr || !pace_.rate() || raft_->role() != raft::Role::leader || proposal->term != raft_->term()) return false;
  for (const raft::ProposalItem& item : proposal->items) {
    if (item.kind != base::EntryKind::command || item.data == nullptr) return false;
  }
  proposals_.add(*proposal);
  return true;
}

// Requires: this member leads, and proposals wait.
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
