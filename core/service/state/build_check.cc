#include "core/service/state/build_check.h"

#include "core/base/assert.h"

namespace service::inline lockstep_internal {

void BuildCheck::configure(AppliedNote* note, SkippedChecks skipped) {
  ASSERT(!has_begun_);
  note_ = note;
  skipped_ = skipped;
}

void BuildCheck::begin() {
  if (std::exchange(has_begun_, true)) return;
  if (note_ != nullptr) note_->clear_torn_slots();
  const std::optional<AppliedState> found = note_ != nullptr ? note_->read() : std::nullopt;
  noted_ = found.value_or(AppliedState());
  if (skipped_.replay || noted_.generation != machine_.generation()) forget_noted_entry();

  // A flight recording has no note, so it keeps all that the member decides by.
  io::ReplayHook& hook = world_.random.replay_hook();
  noted_.entry.term = base::Term(hook.number(noted_.entry.term.value()));
  noted_.entry.index = base::LogIndex(hook.number(noted_.entry.index.value()));
  const bool is_same = noted_.build == build_ && noted_.generation == machine_.generation();
  noted_.has_checked_indexes = hook.number(is_same ? noted_.has_checked_indexes : 0);
  if (hook.verdict(found && found->build != build_)) withhold();
}

void BuildCheck::withhold() {
  stored_.emplace(machine_.applied(), machine_.state_hash());
  machine_.backend().withhold_batches(true);
}

void BuildCheck::on_store_replaced() {
  forget_noted_entry();
  noted_.has_checked_indexes = 0;  // another build may have filled these indexes
  if (withholds()) withhold();
  if (store_listener_) store_listener_();
}

AppliedState BuildCheck::current_state() const {
  return {.build = build_,
          .has_checked_indexes = noted_.has_checked_indexes,
          .generation = machine_.generation(),
          .lineage = machine_.members().lineage().id(),
          .entry = {machine_.backend().applied_term(), machine_.applied()},
          .hash = machine_.state_hash()};
}

base::Status BuildCheck::on_applied() {
  ASSERT(has_begun_);
  ASSERT(!is_comparing());
  if (machine_.applied() < noted_.entry.index) return {};
  const AppliedState now = current_state();
  const bool is_compared = withholds() && now.entry == noted_.entry;
  if (!is_compared || !world_.random.replay_hook().verdict(now.lineage == noted_.lineage && now.hash != noted_.hash)) {
    noted_ = now;
    if (note_ != nullptr && !withholds()) note_->write(now);
    return {};
  }
  has_failed_ = true;
  return base::fail(base::Code::invalid,
                    "this build gives another state than the previous one for the log entries " + to_text(stored_->first.next()) + " to " +
                        to_text(now.entry.index) +
                        ", which may have been acknowledged; nothing was stored, so start the previous build, and let the new one test "
                        "`at.version` where it differs. If the previous build was the wrong one, pass --unsafe-skip-replay-check once");
}

void BuildCheck::pass() {
  ASSERT(!is_replaying());
  has_passed_ = true;
  rows_left_.reset();
  noted_.build = build_;
  if (note_ != nullptr) note_->write(noted_);
  if (std::exchange(stored_, std::nullopt)) machine_.backend().withhold_batches(false);
}

void BuildCheck::trust() {
  ASSERT(has_passed());
  noted_.has_checked_indexes = kAllRowsMatched;
  if (note_ != nullptr) note_->write(noted_);
}

}  // namespace service
