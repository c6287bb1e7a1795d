#include "core/replica/proposals.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/replica/command.h"

namespace replica::inline lockstep_internal {

void Proposals::add(std::string_view command, std::string_view user, std::uint64_t auth_revision, Proposal& proposal) {
  ASSERT(proposal.request_id_ == 0);
  ASSERT(next_request_id_ != 0);
  proposal.request_id_ = next_request_id_;
  next_request_id_ += 2;  // stays odd, hence never 0
  waiting_.emplace(proposal.request_id_, &proposal);
  proposal.connection_ = proposal.connection();
  places_.take(proposal.connection_);
  auto record = std::make_shared<const std::string>(encode_command({proposal.request_id_, user, auth_revision}, command));
  queued_bytes_ += record->size();
  ++queued_count_;
  queued_.push_back({proposal.request_id_, std::move(record)});
}

void Proposals::forget(Proposal& proposal) {
  if (waiting_.erase(proposal.request_id_) > 0) places_.give_back(proposal.connection_);
  proposal.request_id_ = 0;
}

void Proposals::abandon(Proposal& proposal) {
  const std::uint64_t request_id = proposal.request_id_;
  forget(proposal);
  const auto queued = std::lower_bound(queued_.begin(), queued_.end(), request_id,
                                       [](const QueuedCommand& one, std::uint64_t id) { return one.request_id < id; });
  if (queued != queued_.end() && queued->request_id == request_id) {
    release(*queued);
    forget_abandoned();
  }
}

void Proposals::release(QueuedCommand& command) {
  if (command.record == nullptr) return;
  ASSERT(queued_count_ > 0 && queued_bytes_ >= command.record->size());
  --queued_count_;
  queued_bytes_ -= command.record->size();
  if (command.is_forwarded) {
    --forwarded_count_;
    forwarded_bytes_ -= command.record->size();
  }
  command.record.reset();
}

// While there is no leader nobody else takes them out.
void Proposals::forget_abandoned() {
  if (queued_.size() < 2 * queued_count_ + abandoned_max_) return;
  queued_.erase(std::remove_if(queued_.begin(), queued_.end(), [](const QueuedCommand& one) { return one.record == nullptr; }), queued_.end());
}

Proposal* Proposals::find(std::uint64_t request_id) const {
  const auto found = waiting_.find(request_id);
  return found == waiting_.end() ? nullptr : found->second;
}

void Proposals::refuse_all(const base::Error& error) {
  while (!waiting_.empty()) {
    Proposal& one = *waiting_.begin()->second;
    forget(one);  // first: who is refused may be gone then, or may end others that wait
    one.on_refused(error);
  }
}

Proposals::Batch Proposals::next_batch(std::uint64_t bytes_max, std::uint64_t entries_max) const {
  Batch batch;
  for (const QueuedCommand& one : queued_) {
    if (one.record != nullptr) {
      if (!batch.propose.items.empty() && batch.propose.items.size() >= entries_max) break;
      if (!batch.propose.items.empty() && batch.size_bytes + one.record->size() > bytes_max) break;
      batch.size_bytes += one.record->size();
      batch.propose.items.push_back({base::EntryKind::command, one.record});
    }
    ++batch.queued_count;
  }
  return batch;
}

void Proposals::drop(const Batch& batch) {
  ASSERT(batch.queued_count <= queued_.size());
  for (std::size_t i = 0; i < batch.queued_count; ++i) release(queued_[i]);
  queued_.erase(queued_.begin(), queued_.begin() + static_cast<std::ptrdiff_t>(batch.queued_count));
}

void Proposals::offer(const std::function<Choice(std::string_view record)>& choose) {
  const auto first = std::ranges::upper_bound(queued_, held_through_, {}, &QueuedCommand::request_id);
  auto next = first;
  for (; next != queued_.end(); ++next) {
    const Choice choice = next->record != nullptr ? choose(*next->record) : Choice::take;
    if (choice == Choice::stop) break;
    if (choice == Choice::take) release(*next);
    else held_through_ = next->request_id;
  }
  queued_.erase(std::remove_if(first, next, [](const QueuedCommand& one) { return one.record == nullptr; }), next);
}

void Proposals::add(const raft::ForwardedProposal& proposal) {
  for (const raft::ProposalItem& item : proposal.items) {
    ASSERT(item.data != nullptr);
    queued_bytes_ += item.data->size();
    ++queued_count_;
    forwarded_bytes_ += item.data->size();
    ++forwarded_count_;
    // The id is a place in the queue: the command has that of its proposer.
    queued_.push_back({std::exchange(next_request_id_, next_request_id_ + 2), item.data, true});
  }
}

void Proposals::pass_on_forwarded() {
  if (forwarded_count_ == 0) return;
  raft::ForwardedProposal left;
  for (QueuedCommand& one : queued_) {
    if (!one.is_forwarded || one.record == nullptr) continue;
    left.items.push_back({base::EntryKind::command, one.record});
    release(one);
  }
  add_passed_on(left);
  forget_abandoned();
}

void Proposals::add_passed_on(const raft::ForwardedProposal& proposal) {
  if (passed_on_.items.empty()) passed_on_ticks_ = 0;
  for (const raft::ProposalItem& item : proposal.items) {
    passed_on_bytes_ += item.data != nullptr ? item.data->size() : 0;
    passed_on_.items.push_back(item);
  }
}

raft::Propose Proposals::take_passed_on() {
  passed_on_bytes_ = 0;
  return std::exchange(passed_on_, {});
}

bool Proposals::tick(std::uint32_t ticks_max) {
  if (++passed_on_ticks_ <= ticks_max || passed_on_.items.empty()) return false;
  passed_on_ = {};
  passed_on_bytes_ = 0;
  return true;
}

}  // namespace replica
