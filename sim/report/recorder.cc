#include "sim/report/recorder.h"

#include <algorithm>
#include <utility>

#include "core/base/mark.h"
#include "sim/report/described_event.h"
#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

namespace {

// Shown at its beginning; what it leaves is shown otherwise.
constexpr base::Duration kInstant{};

base::Duration lasting_of(const Action& action) {
  const bool is_instant = action.kind == ActionKind::wall_jump || spoils_a_disk(action.kind) || action.kind == ActionKind::reset_links;
  return is_instant ? kInstant : action.lasting;
}

// Of a network: those who notice. Members come first among the lanes, and clients follow.
std::vector<std::uint32_t> lanes_of(const Action& action, std::uint32_t members) {
  std::vector<std::uint32_t> lanes = {action.member};
  lanes.insert(lanes.end(), action.others.begin(), action.others.end());
  if (action.kind == ActionKind::cut_link) lanes.push_back(members + action.client);
  return lanes;
}

}  // namespace

Recorder::Recorder(io::sim::Simulation& sim, Teller* teller) : sim_(sim), teller_(teller), conversations_(*this, teller) {
  sim_.network().set_wire_listener(&conversations_);
  if (teller_ != nullptr) teller_->tell(*this);
}

void Recorder::add_machine(io::sim::Node& node, bool is_member) {
  const auto lane = static_cast<std::uint32_t>(nodes_.size());
  nodes_.push_back(&node);
  log_lines_.push_back(0);
  marks_.emplace_back();
  lane_by_key_[node.host().key()] = lane;
  conversations_.add_machine(node.name(), is_member);
  story_.lanes.push_back({node.name(), is_member});
}

std::int32_t Recorder::lane_of(base::MemberId id) const {
  const auto found = lane_by_id_.find(id);
  return found == lane_by_id_.end() ? kNoLane : static_cast<std::int32_t>(found->second);
}

void Recorder::add(std::uint32_t lane, StoryKind kind, base::EntryId entry, std::int32_t other, std::string text) {
  story_.events.push_back({now(), lane, kind, entry, other, std::move(text)});
}

void Recorder::on_event(std::uint32_t member, const io::Event& event) {
  if (const base::MemberId self = self_in(event); self != base::MemberId::none) lane_by_id_[self] = member;
  for (DescribedEvent& told : told_events(event)) {
    const bool changes_state = told.kind == StoryKind::applied || told.kind == StoryKind::installed;
    if (changes_state && teller_ != nullptr) told.text = teller_->state_words(told.entry.index);
    add(member, told.kind, told.entry, lane_of(told.other), std::move(told.text));
  }
}

void Recorder::on_process(std::uint32_t member, StoryKind what, std::string text) { add(member, what, {}, kNoLane, std::move(text)); }

void Recorder::on_action(const Action& action, std::uint32_t members) {
  const base::Duration begin = sim_.now().since_start();
  story_.faults.push_back({begin, begin + lasting_of(action), lanes_of(action, members), std::string(to_text(action.kind)), to_words(action)});
}

void Recorder::on_broken(const Broken& broken) {
  story_.faults.push_back({sim_.now().since_start(), base::Duration::max(), {broken.member}, std::string(to_text(broken.ailment)), to_words(broken)});
}

void Recorder::on_calm() {
  for (StoryFault& fault : story_.faults) fault.end = std::min(fault.end, sim_.now().since_start());
}

void Recorder::on_turn_end() {
  // The turn has been counted, so it is the last one.
  const io::sim::Turn& last = sim_.turns().last();
  const StoryMoment when{last.at.since_start(), last.number};
  const auto found = lane_by_key_.find(last.node);
  const std::uint32_t lane = found == lane_by_key_.end() ? 0 : found->second;
  const std::vector<std::string>& pinned = sim_.decisions().pinned_hits();
  for (; single_faults_ < pinned.size(); ++single_faults_) {
    const std::int32_t whose = found == lane_by_key_.end() ? crashed_at(when) : static_cast<std::int32_t>(lane);
    story_.single_faults.push_back({when, whose, chance_words(pinned[single_faults_])});
  }
  const io::sim::FaultCounters& counters = sim_.counters();
  for (std::size_t i = 0; i < io::sim::kFaultKindCount; ++i) {
    const auto kind = static_cast<io::sim::FaultKind>(i);
    const std::uint64_t more = counters[kind] - counted_[kind];
    if (more == 0) continue;
    counted_.count(kind, more);
    // What no machine's turn met is a crash, which is told otherwise, or a dial that nobody answers.
    if (found == lane_by_key_.end()) continue;
    story_.events.push_back({when, lane, StoryKind::fault, {}, kNoLane, std::string(io::sim::to_text(kind))});
  }
  note_marks(when);
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const std::vector<io::sim::LogLine>& log = nodes_[i]->observation().log;
    for (; log_lines_[i] < log.size(); ++log_lines_[i]) {
      const io::sim::LogLine& line = log[log_lines_[i]];
      story_.events.push_back({when, static_cast<std::uint32_t>(i), StoryKind::log_line, {}, kNoLane, line.text});
    }
  }
}

void Recorder::note_marks(const StoryMoment& when) {
  for (std::size_t machine = 0; machine < nodes_.size(); ++machine) {
    const base::MarkCounts& marks = nodes_[machine]->observation().marks;
    for (std::size_t i = 0; i < base::kMarkCount; ++i) {
      const auto mark = static_cast<base::Mark>(i);
      const std::uint64_t more = marks[mark] - marks_[machine][mark];
      if (more == 0) continue;
      marks_[machine].add(mark, more);
      story_.events.push_back({when, static_cast<std::uint32_t>(machine), StoryKind::rare_branch, {}, kNoLane, std::string(base::to_text(mark))});
    }
  }
}

void Recorder::on_asked(const OperationName& operation, std::string what) {
  open_[operation] = story_.operations.size();
  story_.operations.push_back({operation, std::move(what), now(), {}, OperationEnd::unknown, {}});
}

void Recorder::on_ended(const OperationName& operation, OperationEnd end, std::string answer) {
  const auto found = open_.find(operation);
  if (found == open_.end()) return;
  StoryOperation& told = story_.operations[found->second];
  told.ended = now();
  told.end = end;
  told.answer = std::move(answer);
  open_.erase(found);
}

// Who begins does not know the others yet, and calls them by their ids.
void Recorder::name_members() {
  for (StoryEvent& event : story_.events) {
    if (event.kind != StoryKind::group && event.kind != StoryKind::log_line) continue;
    for (const auto& [id, lane] : lane_by_id_) {
      const std::string text = base::to_text(id);
      const std::string& name = story_.lanes[lane].name;
      for (std::size_t at = event.text.find(text); at != std::string::npos; at = event.text.find(text, at + name.size())) event.text.replace(at, text.size(), name);
    }
  }
}

// No turn of a machine loses what a crash takes.
std::int32_t Recorder::crashed_at(const StoryMoment& when) const {
  for (auto event = story_.events.rbegin(); event != story_.events.rend() && event->when.at == when.at; ++event) {
    if (event->kind == StoryKind::crashed) return static_cast<std::int32_t>(event->lane);
  }
  return kNoLane;
}

// A client goes from one member to the next, with all that it waits for.
void Recorder::name_those_spoken_to() {
  std::vector<std::vector<StorySpokenTo>> by_lane(story_.lanes.size());
  for (const StoryMessage& message : story_.messages) {
    if (message.kind == MessageKind::request) by_lane[message.from].push_back({message.sent, message.to});
  }
  const std::size_t members = story_.lanes.size() - static_cast<std::size_t>(std::count_if(story_.lanes.begin(), story_.lanes.end(), [](const StoryLane& lane) { return !lane.is_member; }));
  for (StoryOperation& operation : story_.operations) {
    const std::vector<StorySpokenTo>& asked = by_lane[members + operation.name.client];
    auto one = std::lower_bound(asked.begin(), asked.end(), operation.asked.turn, [](const StorySpokenTo& a, std::uint64_t turn) { return a.since.turn < turn; });
    for (; one != asked.end() && (operation.ended.turn == 0 || one->since.turn < operation.ended.turn); ++one) {
      if (operation.spoken_to.empty() || operation.spoken_to.back().lane != one->lane) operation.spoken_to.push_back(*one);
    }
  }
}

Story Recorder::take(const Verdict& verdict, const Subject& subject) {
  name_members();
  story_.messages = conversations_.take();
  name_those_spoken_to();
  story_.end = {sim_.now().since_start(), sim_.turns().count()};
  story_.subject = subject;
  if (!story_.subject.operation && teller_ != nullptr && subject.index != base::LogIndex()) story_.subject.operation = teller_->asked_by(subject.index);
  if (teller_ != nullptr) {
    for (StoryEvent& event : story_.events) {
      if (event.kind == StoryKind::committed) event.text = teller_->entry_words(event.entry.index);
    }
  }
  story_.promise = promise_of(verdict.oracle);
  if (story_.promise.empty() && teller_ != nullptr) story_.promise = teller_->promise(verdict.oracle);
  for (StoryFault& fault : story_.faults) fault.end = std::min(fault.end, story_.end.at);
  return std::move(story_);
}

}  // namespace sim
