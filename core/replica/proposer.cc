#include "core/replica/proposer.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/replica/command.h"

namespace replica::inline lockstep_internal {

Proposer::Proposer(Driver& driver, const Applier& applier, io::Callback on_slowed)
    : driver_(driver), applier_(applier), on_slowed_(on_slowed) {
  if (Evaluator* const evaluator = driver.machine.evaluator()) evaluation_.emplace(driver, *evaluator, proposals_);
}

void Proposer::check_invariants() const {
  ASSERT(held_.empty() || group_commit_timer_.is_armed() || driver_.is_awake());
  ASSERT(led_term_ <= driver_.raft().term());
  ASSERT(!driver_.leads() || led_term_ == driver_.raft().term());
}

void Proposer::note_role() {
  if (driver_.leads()) led_term_ = driver_.raft().term();
  else proposals_.release_held();
}

void Proposer::begin_tick() {
  is_refused_ = false;
  if (evaluation_) evaluation_->on_tick();
}

void Proposer::stop() {
  if (evaluation_) evaluation_->stop();
  rate_timer_.disarm();
  group_commit_timer_.disarm();
}

// --- this member's proposals ------------------------------------------------------------------------

base::Status Proposer::gate(std::uint64_t unapplied_entries_max, bool is_forwarded) const {
  if (!driver_.is_running() || driver_.is_fenced()) return base::fail(base::Code::unavailable, "the member is not running");
  // As in etcd (behaviour reference §9), the cluster must not commit faster than this member applies.
  const std::uint64_t unapplied = driver_.raft().committed().since(applier_.applied().index);
  if (unapplied > unapplied_entries_max) {
    driver_.world.observer.reached(base::Mark::gate_unapplied);
    return base::fail(base::Code::overloaded, std::to_string(unapplied) + " committed entries are waiting to be applied");
  }
  if (limiter_.is_too_long(proposals_.entry_count(), proposals_.size_bytes())) {
    return base::fail(base::Code::overloaded, "writes are throttled until a lagging member catches up, and the queue is full");
  }
  // An evaluator may hold forwarded commands until one of this member's own is applied, so they must not keep that one out.
  const bool passes_forwarded = !is_forwarded && proposals_.has_held();
  const std::uint64_t queued_count = proposals_.entry_count() - (passes_forwarded ? proposals_.forwarded_count() : 0);
  const std::uint64_t queued_bytes = proposals_.size_bytes() - (passes_forwarded ? proposals_.forwarded_bytes() : 0);
  const raft::Log& log = driver_.raft().log();
  if (log.entry_count() + queued_count >= driver_.options.kept_entries_max ||
      log.size_bytes() + queued_bytes >= driver_.options.kept_bytes_max) {
    driver_.world.observer.reached(base::Mark::gate_kept);
    return base::fail(base::Code::overloaded, "the Raft log is full and cannot be truncated until the store catches up");
  }
  return {};
}

base::Status Proposer::propose(std::string_view command, std::string_view user, std::uint64_t auth_revision, Proposal& proposal) {
  if (base::Status open = gate_for(proposal.connection()); !open) return open;
  proposals_.add(command, user, auth_revision, proposal);
  driver_.wake();
  return {};
}

// --- proposals of other members ---------------------------------------------------------------------

bool Proposer::hold(base::MemberId from, raft::ForwardedProposal& proposal) {
  if (!driver_.is_running() || proposal.items.empty() || driver_.options.group_commit_interval <= base::Duration()) return false;
  held_.emplace_back(from, std::move(proposal));
  return true;
}

GroupCommit::Load Proposer::held_load() const {
  GroupCommit::Load load;
  for (const auto& [from, proposal] : held_) {
    load.queued_entries += proposal.items.size();
    for (const raft::ProposalItem& item : proposal.items) load.queued_bytes += item.data != nullptr ? item.data->size() : 0;
  }
  return load;
}

bool Proposer::prepare(base::MemberId from, raft::ForwardedProposal& proposal) {
  const auto is_harmful = [this](const raft::ProposalItem& item) {
    if (item.kind != base::EntryKind::command || item.data == nullptr) return true;
    const base::Result<DecodedCommand> command = decode_command(*item.data);
    return !command || !driver_.machine.is_applicable(command->bytes);
  };
  if (std::erase_if(proposal.items, is_harmful) > 0) {
    driver_.report_invalid(from, "dropped a forwarded proposal that members could not apply");
  }
  return !pass_on(proposal) && !slow_down(proposal);
}

// A leader that hands over takes no proposals. One that has done so may still get some, because its followers learn of the next leader a
// little later. They go on to that leader, as if they had been longer in the network.
bool Proposer::pass_on(const raft::ForwardedProposal& proposal) {
  if (proposal.term != led_term_) return false;
  const bool still_leads = driver_.leads() && driver_.raft().term() == led_term_;
  if (still_leads && !driver_.raft().is_handing_over()) return false;
  driver_.world.observer.reached(base::Mark::proposal_passed_on);
  proposals_.add_passed_on(proposal);
  return true;
}

// While local proposals wait in the queue, forwarded ones join them.
bool Proposer::slow_down(const raft::ForwardedProposal& proposal) {
  const bool is_queueing = evaluation_ || is_throttled() || is_refused_;
  if (!is_queueing || !driver_.leads() || proposal.term != driver_.raft().term()) return false;
  proposals_.add(proposal);
  return true;
}

void Proposer::on_forwarded_when_fenced(const raft::ForwardedProposal& proposal) {
  if (proposal.term == led_term_) proposals_.add_passed_on(proposal);
}

// --- into the log -----------------------------------------------------------------------------------

bool Proposer::waits_for_group_commit() {
  const raft::Raft& raft = driver_.raft();
  if (!driver_.leads() || driver_.options.group_commit_interval == base::Duration()) return false;
  if (is_refused_ || driver_.is_fenced() || is_throttled() || raft.is_handing_over()) return false;  // they wait for something else
  if (evaluation_ && evaluation_->is_cut_short()) return false;
  GroupCommit::Load load = held_load();
  load.uncommitted_entries = raft.log().last().index.since(raft.committed());
  load.queued_entries += proposals_.entry_count();
  load.queued_bytes += proposals_.size_bytes();
  const std::optional<base::Instant> deadline = group_commit_.hold_until(load, driver_.world.clock.now());
  if (deadline) driver_.world.clock.arm(group_commit_timer_, *deadline);
  else group_commit_timer_.disarm();
  return deadline.has_value();
}

void Proposer::flush() {
  const raft::Raft& raft = driver_.raft();
  if (raft.leader() == base::MemberId::none || (driver_.is_fenced() && driver_.leads())) return;
  // The leader's next heartbeat, or the next tick, tries again.
  if (!driver_.leads() && !driver_.transport->can_forward(raft.leader())) return;
  if (evaluation_ && driver_.leads()) return evaluate_queued();
  if (proposals_.has_passed_on() && !raft.is_handing_over()) driver_.step(proposals_.take_passed_on());
  while (!proposals_.is_queue_empty() && !is_refused_ && raft.leader() != base::MemberId::none) {
    const Rate allowance = driver_.leads() ? take_allowance() : Rate{RateLimiter::kAny, driver_.options.forward_bytes_max};
    if (allowance.entries == 0) return;
    is_refused_ = !propose_queued(allowance);
  }
}

// Returns how much this leader may append now. Requires: proposals are waiting.
Rate Proposer::take_allowance() {
  constexpr base::Duration kPause = std::chrono::milliseconds(5);
  const base::Instant now = driver_.world.clock.now();
  const Rate allowance = limiter_.take_now(now);
  if (allowance.entries == 0) {
    driver_.world.observer.reached(base::Mark::proposals_slowed);
    on_slowed_();
    if (!rate_timer_.is_armed()) driver_.world.clock.arm(rate_timer_, now + kPause);
  }
  return {allowance.entries, std::min(allowance.bytes, driver_.options.write_batch_bytes)};
}

// Returns false if Raft has refused the batch, which then stays in the queue.
bool Proposer::propose_queued(const Rate& allowance) {
  Proposals::Batch batch = proposals_.next_batch(allowance.bytes, allowance.entries);
  if (batch.propose.items.empty()) {
    proposals_.drop(batch);
    return true;
  }
  const bool is_taken = !driver_.begin_step(batch.propose).proposal_refused;
  if (is_taken) {
    proposals_.drop(batch);
    limiter_.spend(batch.propose.items.size(), batch.size_bytes);
  }
  driver_.finish_step();
  return is_taken;
}

void Proposer::evaluate_queued() {
  const raft::Raft& raft = driver_.raft();
  if (proposals_.has_passed_on() && !raft.is_handing_over()) proposals_.add({raft.term(), proposals_.take_passed_on().items});
  if (!evaluation_->has_commands() || !evaluation_->may_append()) return;
  const Rate allowance = take_allowance();
  if (allowance.entries == 0) return;
  const Rate appended = evaluation_->append_slice(allowance);
  limiter_.spend(appended.entries, appended.bytes);
}

void Proposer::on_applied() {
  if (evaluation_) evaluation_->on_applied();
}

}  // namespace replica
