#include "sim/oracles/repair_oracles.h"

#include <algorithm>
#include <variant>

#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

void PromiseOracle::report_violation(std::string_view name, const std::string& what) {
  findings_.safety(kName, "member " + std::string(name) + " " + what);
}

bool PromiseOracle::leads_to(base::EntryId entry, base::EntryId last) const {
  return entry.index == base::LogIndex() || (entry.index <= last.index && logs_.terms_up_to(last, entry.index).front() == entry.term);
}

void PromiseOracle::on_event(std::string_view name, const io::Event& event) {
  Member& member = members_[std::string(name)];
  if (const auto* const taken = std::get_if<io::PartTaken>(&event)) {
    member.term = taken->term;
  } else if (const auto* const answer = std::get_if<io::AppendAnswered>(&event)) {
    // A later leader may have replaced the entries of a response that leaves late.
    if (answer->is_accepted && answer->term == member.term && answer->index > member.acknowledged.index)
      member.acknowledged = {logs_.term_at(name, answer->index), answer->index};
  } else if (const auto* const appended = std::get_if<io::Appended>(&event)) {
    const base::LogIndex before = appended->id.index.previous();
    if (before < member.acknowledged.index) member.acknowledged = {logs_.term_at(name, before), before};
  } else if (const auto* const replaced = std::get_if<io::LogReplaced>(&event)) {
    if (replaced->last.index < member.acknowledged.index && leads_to(replaced->last, member.acknowledged))
      report_violation(name, "discarded its log for a snapshot, although it had acknowledged the later " + entry_text(member.acknowledged));
    member.acknowledged = {};
  } else if (const auto* const vote = std::get_if<io::WroteVote>(&event)) {
    const bool changes_vote =
        vote->term == member.synced.term && member.synced.voted_for != base::MemberId::none && vote->voted_for != member.synced.voted_for;
    if (vote->term < member.synced.term || changes_vote)
      report_violation(name, "forgot its vote of term " + base::to_text(member.synced.term));
    member.written = {vote->term, vote->voted_for};
  } else if (std::holds_alternative<io::LogSynced>(event)) {
    member.synced = member.written;
  } else if (const auto* const recovered = std::get_if<io::Recovered>(&event)) {
    on_recovered(name, member, *recovered);
  }
}

void PromiseOracle::on_recovered(std::string_view name, Member& member, const io::Recovered& recovered) {
  member.term = {};
  member.written = member.synced;
  if (member.is_disk_lost) return report_violation(name, "runs under its old ID, although its disk was lost");
  if (recovered.first_kept.previous() > recovered.store.applied) {
    return report_violation(name, "dropped its log up to index " + base::to_text(recovered.first_kept.previous()) +
                                      ", but its store holds only index " + base::to_text(recovered.store.applied));
  }
  if (ledger_.has_forgotten(name)) member.acknowledged = {};
  if (!leads_to(member.acknowledged, recovered.last))
    report_violation(name, "restarted without the acknowledged " + entry_text(member.acknowledged));
}

void FenceOracle::report_violation(std::string_view name, const std::string& what) {
  findings_.safety(kName, "member " + std::string(name) + " " + what);
}

bool FenceOracle::has_given_up(std::string_view name) const {
  const auto found = members_.find(name);
  return found != members_.end() && found->second.has_given_up;
}

void FenceOracle::on_store_given_up(std::string_view name) {
  members_[std::string(name)].has_given_up = true;
  if (!ledger_.was_store_corrupted(name)) report_violation(name, "gave up its store, although no fault corrupted it");
}

void FenceOracle::on_store_fenced(std::string_view name) {
  Member& member = members_[std::string(name)];
  member.fenced = member.store;
}

void FenceOracle::on_ready(std::string_view name) {
  if (has_given_up(name)) report_violation(name, "serves clients from a fenced store");
}

void FenceOracle::on_event(std::string_view name, const io::Event& event) {
  Member& member = members_[std::string(name)];
  if (const auto* const recovered = std::get_if<io::Recovered>(&event)) {
    member.store = recovered->store.generation;
    if (member.store == member.fenced && !member.has_given_up) report_violation(name, "restarted with a store that it had fenced");
  } else if (const auto* const installed = std::get_if<io::Installed>(&event)) {
    member.store = installed->store.generation;
  } else if (member.has_given_up && std::holds_alternative<io::Applied>(event)) {
    report_violation(name, "applied an entry to a fenced store");
  } else if (member.has_given_up && std::holds_alternative<io::SnapshotBegun>(event)) {
    report_violation(name, "sent a snapshot of a fenced store");
  }
}

}  // namespace sim
