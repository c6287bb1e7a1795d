#include "core/replica/snapshots.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/replica/command.h"
#include "core/replica/evaluator.h"
#include "core/replica/retention.h"

namespace replica::inline lockstep_internal {

namespace {

// Reading a segment takes as long for the entries of one message as for those of several.
constexpr std::uint64_t kRecalledAppends = 4;

void log_install(io::Observer& observer, std::string_view message, base::EntryId last) {
  observer.log(io::Level::info, message,
               {{"incoming-leader-snapshot-index", static_cast<std::int64_t>(last.index.value())},
                {"incoming-leader-snapshot-term", static_cast<std::int64_t>(last.term.value())}});
}

}  // namespace

Snapshots::Snapshots(Driver& driver, Applier& applier)
    : driver_(driver),
      applier_(applier),
      outgoing_(driver.world, driver.machine, driver.transport, driver.options.snapshots_max),
      recalls_(io::call_to<&Snapshots::on_recalled>(this), kRecalledAppends * driver.options.flow.append_bytes_max),
      incoming_(driver.world, driver.machine, *this) {}

void Snapshots::check_invariants() const {
  ASSERT(incoming_.is_installing() == applier_.is_installing());
  ASSERT(!driver_.writer().is_installing() || incoming_.waits_for_log());
  ASSERT(outgoing_.recipients().empty() || driver_.leads());
  ASSERT(outgoing_.recipients().empty() || !driver_.is_fenced() || driver_.is_awake());
}

// --- the log ----------------------------------------------------------------------------------------

void Snapshots::truncate_log() {
  if (incoming_.is_installing()) return;
  raft::Raft& raft = driver_.raft();
  io::Observer& observer = driver_.world.observer;
  // A joining member may read an old configuration whose only member is another one.
  const bool is_alone = raft.configuration().members.size() == 1 && raft.configuration().is_voter(driver_.identity.member);
  const std::optional<base::LogIndex> surplus =
      Retention(raft.log(), driver_.options, driver_.machine).surplus_through(applier_.durable().applied, is_alone);
  if (!surplus) return;
  base::LogIndex through = *surplus;
  const base::LogIndex dropped = raft.log().last_dropped().index;
  if (through.since(dropped) > driver_.options.cut_entries_max) {  // later ticks drop the rest
    observer.reached(base::Mark::log_cut_in_parts);
    through = dropped.plus(driver_.options.cut_entries_max);
  }
  keep_for_recipients();
  if (through > outgoing_.oldest().value_or(through)) observer.reached(base::Mark::snapshot_outlived_by_log);
  driver_.writer().add_start(raft.drop_through(through));
  observer.on_event(io::LogTruncated{through});
}

// No process applies such an entry again once its store has it durably, and only then does a snapshot include it.
void Snapshots::withhold_entries_without_outcome() {
  const Evaluator* const evaluator = driver_.machine.evaluator();
  if (evaluator == nullptr || incoming_.is_installing() || !evaluator->logs_outcomes()) return;
  if (!last_without_outcome_) {
    const raft::Log& log = driver_.raft().log();
    const auto lacks_outcome = [&](const base::Entry& entry) {
      if (entry.kind != base::EntryKind::command) return false;
      const base::Result<DecodedCommand> command = decode_command(entry.bytes());
      return command && evaluator->lacks_outcome(command->bytes);
    };
    base::LogIndex index = applier_.applied().index;
    while (index > log.last_dropped().index && !lacks_outcome(log.at(index))) index = index.previous();
    last_without_outcome_ = index > log.last_dropped().index ? index : base::LogIndex();
  }
  if (applier_.durable().applied < *last_without_outcome_) driver_.machine.want_durable();
  else driver_.raft().withhold_through(*last_without_outcome_);
}

// The receiver of a snapshot needs the entries after it, or it would need another snapshot immediately. So the WAL retains those entries
// while there is space, unless the disk is nearly full.
void Snapshots::keep_for_recipients() {
  wal::Wal& log = driver_.writer().log();
  const std::optional<base::LogIndex> needed = driver_.machine.is_short_of_space() ? std::nullopt : outgoing_.oldest();
  log.keep_behind(needed);
  driver_.raft().recall_behind(needed ? std::optional(std::max(*needed, log.lost_through())) : std::nullopt);
  outgoing_.on_log_cut(driver_.raft().log().recallable_behind());
}

// --- as a leader ------------------------------------------------------------------------------------

void Snapshots::send(base::MemberId to) {
  if (!driver_.is_running() || driver_.is_fenced() || driver_.raft().progress(to) == nullptr) return;
  if (const base::Status begun = outgoing_.begin(to, driver_.raft()); !begun) driver_.on_store_failed(begun.error());
}

void Snapshots::on_sent(base::MemberId peer, const base::Status& status) {
  const base::Result<bool> has_arrived = outgoing_.on_over(peer, status);
  if (!has_arrived) return driver_.on_store_failed(has_arrived.error());
  if (!*has_arrived) return;
  driver_.step(raft::SnapshotOver{peer});
  driver_.wake();
}

void Snapshots::report_failed() {
  for (const base::MemberId peer : outgoing_.take_failed()) driver_.step(raft::SnapshotOver{peer});
}

void Snapshots::on_recalled(const raft::Recalled& recalled) {
  if (!driver_.is_running()) return;
  driver_.step(recalled);
  driver_.wake();
}

std::optional<Rate> Snapshots::look_after_recipients() {
  outgoing_.look(driver_.raft());
  keep_for_recipients();
  const raft::Log& log = driver_.raft().log();
  const wal::Wal::Kept kept = driver_.writer().log().kept();
  const WalSpace space{kept.bytes, kept.bytes_max, log.size_bytes() / std::max<std::uint64_t>(log.entry_count(), 1)};
  return outgoing_.pace(log.last().index, space);
}

// --- as a follower ----------------------------------------------------------------------------------

std::unique_ptr<SnapshotSink> Snapshots::on_offered(base::MemberId from, const raft::Snapshot& snapshot) {
  if (!incoming_.is_free()) {
    driver_.world.observer.reached(base::Mark::snapshot_declined_busy);
    return nullptr;
  }
  if (driver_.is_fenced()) return receive_when_fenced(from, snapshot);
  const raft::Raft& raft = driver_.raft();
  const bool is_in_log = snapshot.last.index <= raft.committed() || raft.log().contains(snapshot.last);
  if (snapshot.term < raft.term() || (is_in_log && !applier_.passes_held_entry(snapshot.last))) {
    // Raft has no use for its state. It responds with its term or its progress, or the leader would offer the snapshot again and again.
    driver_.world.observer.reached(base::Mark::snapshot_declined);
    driver_.step(raft::Received{from, snapshot});
    driver_.wake();
    return nullptr;
  }
  if (!applier_.accepts_snapshot()) return nullptr;
  return incoming_.receive({from, snapshot}, applier_.durable().generation);
}

// The new store must hold every entry that the log has dropped.
std::unique_ptr<SnapshotSink> Snapshots::receive_when_fenced(base::MemberId from, const raft::Snapshot& snapshot) {
  const base::StoreMark& durable = applier_.durable();
  if (snapshot.term < driver_.raft().term() || snapshot.last.index < std::max(durable.applied, base::LogIndex(1))) return nullptr;
  return incoming_.receive({from, snapshot}, durable.generation, driver_.options.repair);
}

// Raft learns of a snapshot only once none of it can be lost any more.
void Snapshots::take_arrived() {
  const std::optional<IncomingSnapshot::Arrived> arrived = incoming_.take_arrived();
  if (!arrived) return;
  driver_.step(raft::Received{arrived->from, arrived->snapshot});
  if (incoming_.is_installing()) return;
  // A leader may be reading its store for others.
  const bool is_way_out = applier_.passes_held_entry(arrived->snapshot.last) && !driver_.leads();
  if (driver_.is_fenced() || is_way_out) name_new_store(arrived->snapshot.last);
}

void Snapshots::begin_install(const raft::Snapshot& snapshot) {
  const base::StoreMark store = incoming_.begin_install();
  ASSERT(store.applied == snapshot.last.index);
  applier_.begin_install();
  applier_.on_log_replaced(snapshot.last.index);
  base::LogStart start{snapshot.last, raft::encode(snapshot.configuration)};
  driver_.world.observer.on_event(io::LogReplaced{snapshot.last, start.configuration});
  log_install(driver_.world.observer, "applying snapshot", snapshot.last);
  driver_.writer().add_install(std::move(start), store);
}

// The log has the snapshot's last entry. It stays whole, because this member has acknowledged the later ones (Raft §7).
void Snapshots::name_new_store(base::EntryId last) {
  raft::Raft& raft = driver_.raft();
  if (!raft.log().contains(last) || last.index > std::min(raft.committed(), raft.persisted().index)) return;
  const base::StoreMark store = incoming_.begin_install();
  applier_.begin_install();
  driver_.writer().add_start(raft.drop_through(raft.log().last_dropped().index));
  driver_.writer().add_store_mark(store);
}

// A fenced replica does not open the new store. Its owner restarts it instead.
void Snapshots::on_log_written() {
  const bool is_store_named = !driver_.writer().is_installing() && !driver_.writer().has_waiting_store_mark();
  if (incoming_.waits_for_log() && is_store_named && !driver_.is_fenced()) incoming_.install();
}

void Snapshots::on_snapshot_installed(const base::Result<base::StoreMark>& store) {
  if (!store || !driver_.is_running()) applier_.abandon_install();
  if (!driver_.is_running()) return;
  if (!store) return driver_.on_store_failed(store.error());
  applier_.end_install(*store);
  log_install(driver_.world.observer, "applied snapshot", applier_.applied());
  driver_.wake();
}

}  // namespace replica
