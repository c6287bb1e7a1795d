#include "core/replica/applier.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/replica/command.h"
#include "core/replica/retention.h"
#include "io/slice.h"

namespace replica::inline lockstep_internal {

void Applier::begin(const wal::State& state, base::LogIndex applied) {
  durable_ = state.store_mark;
  applied_ = {driver_.raft().log().term_at(applied), applied};
  commit_observed_ = applied;
  gate_ = driver_.machine.apply_gate();
  if (gate_ != nullptr) amendments_.add(state.entries, *gate_);
}

void Applier::check_invariants() const {
  const raft::Raft& raft = driver_.raft();
  ASSERT(commit_observed_ == raft.committed());
  ASSERT(!is_held() || gate_ != nullptr);
  if (driver_.is_fenced()) return;
  ASSERT(durable_.applied <= applied_.index);
  ASSERT(applied_.index <= raft.committed());
  ASSERT(applied_.index <= raft.persisted().index);
  if (is_installing_) return;
  ASSERT(raft.log().last_dropped().index <= applied_.index);
  ASSERT(driver_.machine.applied() == applied_.index);
}

// --- applying ---------------------------------------------------------------------------------------

// A leader may know that others have an entry before its own disk does. The store must not: after a crash it would be ahead of the log.
base::LogIndex Applier::limit() const {
  if (is_installing_) return applied_.index;
  return std::min(driver_.raft().committed(), driver_.raft().persisted().index);
}

// The store then has to write first, and wakes the replica when it has.
bool Applier::is_store_full() const {
  const StateMachine& machine = driver_.machine;
  return !machine.is_within_entry() && machine.unmaterialised_bytes() >= driver_.options.unmaterialised_bytes_max &&
         !machine.withholds_changes();
}

void Applier::apply_slice(Proposals& proposals) {
  pause_ = Pause::none;
  if (driver_.is_fenced()) return;
  const Options& options = driver_.options;
  const io::Slice slice(driver_.world.loop.budget());
  const base::LogIndex last = limit();
  if (last < driver_.raft().committed() && !is_installing_) driver_.world.observer.reached(base::Mark::apply_waits_for_own_log);

  std::uint64_t bytes = 0;
  for (std::uint64_t count = 0; count < options.apply_slice_entries && bytes < options.apply_slice_bytes; ++count) {
    if (applied_.index >= last || driver_.is_stopped() || driver_.is_fenced()) return;
    if (is_store_full()) {
      pause_ = Pause::store_is_full;
      return driver_.world.observer.reached(base::Mark::apply_waits_for_store);
    }
    const base::Entry& entry = driver_.raft().log().at(applied_.index.next());
    if (gate_ != nullptr && !driver_.machine.is_within_entry() && !admits(entry)) {
      pause_ = Pause::held;
      return;
    }
    bytes += entry.bytes().size();
    apply_one(entry, proposals);
    if (slice.is_over() || driver_.machine.is_within_entry()) return;
  }
}

bool Applier::admits(const base::Entry& entry) {
  if (entry.kind != base::EntryKind::command) return true;
  const base::Result<DecodedCommand> command = decode_command(entry.bytes());
  if (!command) return true;  // begin_entry() reports it
  const std::optional<std::vector<std::string_view>> amendments = amendments_of(entry.id.index);
  if (!amendments) return false;
  const base::Result<bool> admitted = gate_->admit({{entry.id, command->requester, command->bytes}, *amendments, driver_.identity.member});
  if (!admitted) driver_.on_store_failed(admitted.error());
  return admitted.value_or(false);
}

// Applies the whole entry, or a part of a large one.
void Applier::apply_one(const base::Entry& entry, Proposals& proposals) {
  StateMachine& machine = driver_.machine;
  const base::Result<Effect> effect = machine.is_within_entry() ? machine.go_on(wanted_response()) : begin_entry(entry, proposals);
  // A failure of the disk is never a command's result, or two members would respond differently. The proposer learns that the outcome is
  // unknown.
  if (!effect) return driver_.on_store_failed(effect.error());
  if (driver_.is_stopped() || machine.is_within_entry()) return;
  applied_ = entry.id;
  ASSERT(machine.applied() == applied_.index);
  driver_.world.observer.on_event(io::Applied{entry.id, effect->effect, effect->state});
  if (Retention(driver_.raft().log(), driver_.options, machine).needs_durable_store()) machine.want_durable();
  // The proposer may have given up since the entry began.
  Proposal* const waiting = request_id_ != 0 ? proposals.find(request_id_) : nullptr;
  if (waiting == nullptr) return;
  proposals.abandon(*waiting);
  waiting->on_applied(std::exchange(response_, {}));
}

base::Result<Effect> Applier::begin_entry(const base::Entry& entry, const Proposals& proposals) {
  request_id_ = 0;
  switch (entry.kind) {
    case base::EntryKind::empty: return driver_.machine.apply_empty(entry.id);
    case base::EntryKind::configuration: {
      const base::Result<raft::Configuration> configuration = raft::decode_configuration(entry.bytes());
      ASSERT(configuration.has_value());  // Raft has read it
      return driver_.machine.apply_configuration(entry.id, *configuration);
    }
    case base::EntryKind::command: break;
  }
  const base::Result<DecodedCommand> command = decode_command(entry.bytes());
  // Every member fails on these bytes. Skipping them would invent a state.
  if (!command) return base::fail(command.error());
  if (proposals.find(command->requester.request_id) != nullptr) request_id_ = command->requester.request_id;
  response_.clear();
  return driver_.machine.apply({entry.id, command->requester, command->bytes}, wanted_response());
}

// --- the log ----------------------------------------------------------------------------------------

void Applier::on_appended(std::span<const base::Entry> entries) {
  if (gate_ != nullptr && !entries.empty()) amendments_.add(entries, *gate_);
}

void Applier::observe_commits() {
  const raft::Raft& raft = driver_.raft();
  if (commit_observed_ < raft.committed()) driver_.timeline.reached(Milestone::committed, raft.committed(), driver_.world.clock.now());
  while (commit_observed_ < raft.committed()) {
    commit_observed_ = commit_observed_.next();
    driver_.world.observer.on_event(io::Committed{{raft.log().term_at(commit_observed_), commit_observed_}});
  }
}

void Applier::limit_commit(raft::Message& message) const {
  if (gate_ != nullptr) amendments_.limit_commit(message);
}

std::optional<std::vector<std::string_view>> Applier::amendments_of(base::LogIndex entry) const {
  std::vector<std::string_view> amendments;
  for (const base::LogIndex index : amendments_.of(entry)) {
    if (index > limit()) return std::nullopt;
    amendments.push_back(decode_command(driver_.raft().log().at(index).bytes())->bytes);
  }
  return amendments;
}

// A follower drops entries that would make its log too long, and the leader sends them again. But if the store holds all that is known to
// be committed, waiting frees nothing: the entries may replace an uncommitted tail, or commit it.
bool Applier::has_room_for(const raft::Message& message) const {
  const auto* const append = std::get_if<raft::Append>(&message);
  if (append == nullptr || append->entries.empty() || durable_.applied >= driver_.raft().committed()) return true;
  // Each election and each amendment adds an entry to the leader's log, however full it is. A held entry may wait for the last of them.
  const base::Entry& first = append->entries.front();
  if (is_held() && (first.kind != base::EntryKind::command || entry_amended_by(first, *gate_))) return true;
  return !is_log_full() || (!is_held() && !driver_.is_fenced() && driver_.machine.withholds_changes());
}

// Only an amendment can release a held entry, and that may come after a whole log of the leader's.
bool Applier::is_log_full() const {
  const raft::Log& log = driver_.raft().log();
  const std::uint64_t logs = is_held() ? 2 : 1;
  return log.entry_count() / logs >= driver_.options.kept_entries_max || log.size_bytes() / logs >= driver_.options.kept_bytes_max;
}

// --- the store --------------------------------------------------------------------------------------

void Applier::on_durable(const base::StoreMark& mark) {
  ASSERT(!is_installing_);
  ASSERT(mark >= durable_);
  ASSERT(mark.applied <= applied_.index);
  durable_ = mark;
  driver_.world.observer.on_event(io::StoreDurable{mark});
  driver_.writer().add_store_mark(mark);
}

void Applier::on_log_replaced(base::LogIndex last_dropped) {
  ASSERT(is_installing_);
  amendments_.truncate_after(base::LogIndex());
  commit_observed_ = std::max(commit_observed_, last_dropped);
}

void Applier::begin_install() {
  ASSERT(!is_installing_);
  is_installing_ = true;
}

void Applier::end_install(const base::StoreMark& store) {
  ASSERT(is_installing_);
  ASSERT(store.generation > durable_.generation);
  is_installing_ = false;
  durable_ = store;
  applied_ = {driver_.raft().log().term_at(store.applied), store.applied};
  ASSERT(driver_.machine.applied() == applied_.index);
  driver_.world.observer.on_event(io::Installed{applied_, durable_, driver_.machine.state_hash()});
}

}  // namespace replica
