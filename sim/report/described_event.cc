#include "sim/report/described_event.h"

#include <utility>
#include <variant>

#include "core/base/overloaded.h"

namespace sim::inline lockstep_internal {

namespace {

std::string_view part_text(io::Part part) {
  switch (part) {
    case io::Part::follower: return "follower";
    case io::Part::candidate: return "candidate";
    case io::Part::leader: return "leader";
  }
  return {};
}

}  // namespace

base::MemberId self_in(const io::Event& event) {
  if (const auto* const part = std::get_if<io::PartTaken>(&event)) return part->self;
  const auto* const recovered = std::get_if<io::Recovered>(&event);
  return recovered != nullptr ? recovered->self : base::MemberId::none;
}

std::vector<DescribedEvent> told_events(const io::Event& event) {
  std::vector<DescribedEvent> all;
  const auto add = [&all](StoryKind kind, base::EntryId entry, base::MemberId other = {}, std::string text = {}) {
    all.push_back({kind, entry, other, std::move(text)});
  };
  const auto of_index = [](base::LogIndex index) { return base::EntryId{base::Term(), index}; };
  std::visit(
      base::Overloaded{
          [&](const io::Appended& e) { add(StoryKind::appended, e.id); },
          [&](const io::WroteEntries& e) { add(StoryKind::written, e.last); },
          [&](const io::WroteVote& e) { add(StoryKind::vote, {e.term, {}}, e.voted_for, "being written to the WAL"); },
          [&](const io::WroteStart&) {},
          [&](const io::LogSynced& e) { add(StoryKind::log_synced, of_index(e.last)); },
          [&](const io::Committed& e) { add(StoryKind::committed, e.id); },
          [&](const io::PartTaken& e) { add(StoryKind::part, {e.term, {}}, e.leader, std::string(part_text(e.part))); },
          [&](const io::VoteGiven& e) { add(StoryKind::vote, {e.term, {}}, e.to, "granted"); },
          [&](const io::Applied& e) { add(StoryKind::applied, e.id); },
          [&](const io::StoreDurable& e) { add(StoryKind::store_durable, of_index(e.mark.applied)); },
          [&](const io::Recovered& e) {
            add(StoryKind::recovered, e.last);
            if (e.first_kept > base::LogIndex(1)) add(StoryKind::log_truncated, of_index(e.first_kept.previous()));
            add(StoryKind::store_durable, of_index(e.store.applied));
            add(StoryKind::applied, of_index(e.store.applied));
          },
          [&](const io::LogTruncated& e) { add(StoryKind::log_truncated, of_index(e.through)); },
          [&](const io::LogReplaced& e) { add(StoryKind::log_replaced, e.last); },
          [&](const io::Installed& e) { add(StoryKind::installed, e.last); },
          [&](const io::AppendAnswered&) {},  // shown as a message
          [&](const io::Forwarding&) {},      // shown as a message
          [&](const io::InvalidMessage&) {},  // shown as a log line
          [&](const io::SnapshotRefused& e) { add(StoryKind::log_line, e.last, e.from, "rejected a snapshot: " + std::string(e.why)); },
          [&](const io::SnapshotBegun& e) { add(StoryKind::snapshot_begun, e.last, e.to); },
          [&](const io::SnapshotEnded& e) { add(StoryKind::snapshot_ended, {}, e.to, e.is_complete ? "complete" : "aborted"); },
          [&](const io::Stopped& e) { add(StoryKind::log_line, {}, {}, "stopping: " + std::string(e.reason)); },
      },
      event);
  return all;
}

}  // namespace sim
