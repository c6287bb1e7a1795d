// Committed entries on their way into the state machine.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/replica/command.h"
#include "core/replica/replica.h"
#include "io/slice.h"

namespace replica::inline lockstep_internal {

void Replica::observe_commits() {
  if (commit_observed_ < raft_->committed()) timeline_.reached(Milestone::committed, raft_->committed(), world_.clock.now());
  while (commit_observed_ < raft_->committed()) {
    commit_observed_ = commit_observed_.next();
    world_.observer.on_event(io::Committed{{raft_->log().term_at(commit_observed_), commit_observed_}});
  }
}

void Replica::apply_slice() {
  is_held_ = false;
  if (is_fenced_) return;
  const io::Slice slice(world_.loop.budget());
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  bool is_blocked = false;
  const base::LogIndex limit = may_apply_to();
  if (limit < raft_->committed() && !incoming_.is_installing()) world_.observer.reached(base::Mark::apply_waits_for_own_log);
  while (!stopped_ && !is_fenced_ && applied_.index < limit && entries < options_.apply_slice_entries &&
         bytes < options_.apply_slice_bytes) {
    // Full: the store has to write first, and calls on_room() when it has.
    is_blocked = !machine_.is_within_entry() && machine_.unmaterialised_bytes() >= options_.unmaterialised_bytes_max &&
                 !machine_.withholds_changes();
    if (is_blocked) {
      world_.observer.reached(base::Mark::apply_waits_for_store);
      break;
    }
    const base::Entry& entry = raft_->log().at(applied_.index.next());
    is_held_ = apply_gate_ != nullptr && !machine_.is_within_entry() && !admits(entry);
    if (is_held_) break;
    bytes += entry.bytes().size();
    ++entries;
    apply_one(entry);
    if (slice.is_over() || machine_.is_within_entry()) break;
  }
  if (stopped_) return;
  const bool has_more_readers = reads_.answer(applied_.index, options_.readers_per_turn);
  if (has_more_readers) world_.observer.reached(base::Mark::readers_put_off);
  if (((applied_.index < may_apply_to() && !is_blocked && !is_held_) || has_more_readers) && !hurry_ && !stopped_) {
    hurry_ = true;
    world_.loop.on_next_turn(hook_);
  }
}

// A leader may know that others have an entry before its own disk does. The store must not: after a crash it would be ahead of the log.
base::LogIndex Replica::may_apply_to() const {
  if (incoming_.is_installing()) return applied_.index;  // what comes next here is behind the snapshot
  return std::min(raft_->committed(), raft_->persisted().index);
}

std::optional<std::vector<std::string_view>> Replica::amendments_of(base::LogIndex entry) const {
  std::vector<std::string_view> amendments;
  for (const base::LogIndex index : amendments_.of(entry)) {
    if (index > may_apply_to()) return std::nullopt;
    amendments.push_back(decode_command(raft_->log().at(index).bytes())->bytes);
  }
  return amendments;
}

bool Replica::admits(const base::Entry& entry) {
  if (entry.kind != base::EntryKind::command) return true;
  const base::Result<DecodedCommand> command = decode_command(entry.bytes());
  if (!command) return true;  // begin_entry() reports it
  const std::optional<std::vector<std::string_view>> amendments = amendments_of(entry.id.index);
  if (!amendments) return false;
  const base::Result<bool> admitted =
      apply_gate_->admit({{entry.id, command->requester, command->bytes}, *amendments, identity_.member, first_new_});
  if (!admitted) on_store_failed(admitted.error());
  return admitted.value_or(false);
}

base::Result<Effect> Replica::begin_entry(const base::Entry& entry) {
  applying_request_ = 0;
  switch (entry.kind) {
    case base::EntryKind::empty: return machine_.apply_empty(entry.id);
    case base::EntryKind::configuration: {
      const base::Result<raft::Configuration> configuration = raft::decode_configuration(entry.bytes());
      ASSERT(configuration.has_value());  // raft has read it
      return machine_.apply_configuration(entry.id, *configuration);
    }
    case base::EntryKind::command: break;
  }
  const base::Result<DecodedCommand> command = decode_command(entry.bytes());
  // Every member would say the same of these bytes; going on without them would be a lie.
  if (!command) return base::fail(command.error());
  if (proposals_.find(command->requester.request_id) != nullptr) applying_request_ = command->requester.request_id;
  response_.clear();
  return machine_.apply({entry.id, command->requester, command->bytes}, applying_request_ != 0 ? &response_ : nullptr);
}

// The whole entry, or a part of a large one.
void Replica::apply_one(const base::Entry& entry) {
  const base::Result<Effect> effect =
      machine_.is_within_entry() ? machine_.go_on(applying_request_ != 0 ? &response_ : nullptr) : begin_entry(entry);
  // The disk's failure is never a command's result: two members would answer differently. Whoever waits
  // is told by stop() that the outcome is unknown.
  if (!effect) return on_store_failed(effect.error());
  if (stopped_ || machine_.is_within_entry()) return;
  applied_ = entry.id;
  ASSERT(machine_.applied() == applied_.index);
  world_.observer.on_event(io::Applied{entry.id, effect->effect, effect->state});
  if (is_crowded()) machine_.want_durable();
  // Whoever waited may have gone away since it began.
  Proposal* const waiting = applying_request_ != 0 ? proposals_.find(applying_request_) : nullptr;
  if (waiting == nullptr) return;
  abandon(*waiting);
  waiting->on_applied(std::exchange(response_, {}));
}

void Replica::on_durable(const base::StoreMark& mark) {
  if (!is_running() || is_fenced_ || incoming_.is_installing()) return;  // of a store that has had its day
  ASSERT(mark >= durable_);
  ASSERT(mark.applied <= applied_.index);
  durable_ = mark;
  world_.observer.on_event(io::StoreDurable{mark});
  writer_->add_store_mark(mark);
  truncate_log();
  wake();
}

void Replica::on_room() {
  if (is_running()) wake();
}

}  // namespace replica
