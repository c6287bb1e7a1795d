#include "apps/lib/flight/incident/incident.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace flight::inline lockstep_internal {

namespace {

constexpr std::size_t kClientLanesMax = 6;
constexpr std::int64_t kUnknownDelay = 1'000;         // the delay of a message whose other end has no recording
constexpr std::int64_t kUnderWayMax = 1'000'000'000;  // an unread message older than this counts as lost

// Returns the pairs {sent, read} for the messages from `from` to `to`. Both sides number the messages of a connection in the same way. If
// several connections have the same message at the same position, the one nearest in time is chosen.
std::vector<std::pair<const Note*, const Note*>> passages(const IncidentLog& from, const IncidentLog& to) {
  using Key = std::tuple<std::uint64_t, std::uint64_t, std::string_view>;
  std::multimap<Key, const Note*> sent;
  for (const Note& note : from.notes) {
    if (note.kind == Note::Kind::sent && note.other == to.self) sent.emplace(Key{note.index, note.term, note.text}, &note);
  }
  std::vector<std::pair<const Note*, const Note*>> all;
  for (const Note& note : to.notes) {
    if (note.kind != Note::Kind::read || note.other != from.self) continue;
    const auto alike = sent.equal_range({note.index, note.term, note.text});
    const auto nearest = std::min_element(alike.first, alike.second, [&](const auto& a, const auto& b) {
      return std::abs(a.second->at - note.at) < std::abs(b.second->at - note.at);
    });
    if (nearest == alike.second) continue;
    all.emplace_back(nearest->second, &note);
    sent.erase(nearest);
  }
  return all;
}

// Returns the p10 delay rather than the minimum, because a note has the start time of its turn, and a turn can be long.
std::optional<std::int64_t> short_delay(const IncidentLog& from, const IncidentLog& to) {
  std::vector<std::int64_t> delays;
  for (const auto& [sent, read] : passages(from, to)) delays.push_back(read->at - sent->at);
  if (delays.empty()) return std::nullopt;
  std::sort(delays.begin(), delays.end());
  return delays[delays.size() / 10];
}

class TimelineWriter {
 public:
  explicit TimelineWriter(const std::vector<IncidentLog>& incident_logs)
      : incident_logs_(incident_logs), members_(members_in(incident_logs)) {
    for (const std::uint64_t id : members_) story_.lanes.push_back({to_text(base::MemberId(id)).substr(0, 6), true});
    for (const IncidentLog& one : incident_logs_) {
      story_.lanes[lane_of(one.self)].name = one.recording.head.member;
      if (!one.notes.empty()) origin_ = std::min(origin_, one.notes.front().at);
      detail_from_ = std::max(detail_from_, one.detail_from);
      for (const IncidentLog& other : incident_logs_) {
        for (const auto& [sent, read] : passages(one, other)) read_as_[sent] = *was_sent_.insert(read).first;
      }
    }
  }

  sim::Story write() {
    for (const IncidentLog& one : incident_logs_) {
      open_.clear();
      for (const Note& note : one.notes) add_to_timeline(lane_of(one.self), note);
    }
    story_.end = moment(0, end_, incident_logs_.front().played.turn);
    story_.detail_from = base::Duration(std::max(detail_from_, origin_) - origin_);
    story_.subject.member = story_.lanes.front().name;
    number_turns();
    std::stable_sort(story_.events.begin(), story_.events.end(), [](const auto& a, const auto& b) { return a.when.turn < b.when.turn; });
    std::stable_sort(story_.messages.begin(), story_.messages.end(),
                     [](const auto& a, const auto& b) { return a.sent.turn < b.sent.turn; });
    return std::move(story_);
  }

 private:
  std::uint32_t lane_of(std::uint64_t member) const {
    return static_cast<std::uint32_t>(std::find(members_.begin(), members_.end(), member) - members_.begin());
  }

  // The turn number is provisional until number_turns() runs.
  sim::StoryMoment moment(std::uint32_t lane, std::int64_t at, std::uint64_t own_turn = 0) {
    at = std::clamp(at, origin_, end_) - origin_;
    // At equal times the first lane sorts last, so that the timeline ends with its turn.
    return {base::Duration(at), turns_.emplace(std::tuple(at, -std::int64_t{lane}, own_turn), turns_.size() + 1).first->second};
  }
  sim::StoryMoment moment(std::uint32_t lane, const Note& note) { return moment(lane, note.at, note.turn); }

  void number_turns() {
    std::vector<std::uint64_t> numbers(turns_.size() + 1);
    for (const auto& [key, provisional] : turns_) {
      story_.own_turns.push_back({static_cast<std::uint32_t>(-std::get<1>(key)), std::get<2>(key)});
      numbers[provisional] = story_.own_turns.size();
    }
    const auto settle = [&](auto&... moments) { ((moments.turn = numbers[moments.turn]), ...); };
    settle(story_.end);
    for (sim::StoryEvent& event : story_.events) settle(event.when);
    for (sim::StoryMessage& message : story_.messages) settle(message.sent, message.ended);
    for (sim::StoryOperation& operation : story_.operations) settle(operation.asked, operation.ended, operation.spoken_to.front().since);
  }

  void add_to_timeline(std::uint32_t lane, const Note& note) {
    if (note.kind == Note::Kind::event) {
      const bool has_other = note.other != 0 && lane_of(note.other) < members_.size();
      story_.events.push_back({moment(lane, note),
                               lane,
                               static_cast<sim::StoryKind>(note.code),
                               {base::Term(note.term), base::LogIndex(note.index)},
                               has_other ? static_cast<std::int32_t>(lane_of(note.other)) : sim::kNoLane,
                               note.text});
    } else if (note.kind == Note::Kind::gap) {
      const base::Duration end(note.at - origin_);
      story_.faults.push_back({end - base::Duration(note.index), end, {lane}, "pause", story_.lanes[lane].name + " runs no turns"});
    } else if (note.at >= detail_from_ && note.kind != Note::Kind::peer_lost) {
      if (note.kind == Note::Kind::sent || note.kind == Note::Kind::read) add_raft_message(lane, note);
      else add_client_message(lane, note);
    }
  }

  void add_raft_message(std::uint32_t lane, const Note& note) {
    if (was_sent_.contains(&note)) return;
    const std::uint32_t other = lane_of(note.other);
    sim::StoryMessage message = one_sided(lane, other, note, note.kind == Note::Kind::sent, static_cast<sim::MessageKind>(note.code));
    const bool has_recording =
        std::any_of(incident_logs_.begin(), incident_logs_.end(), [&](const IncidentLog& one) { return one.self == note.other; });
    if (const auto read = read_as_.find(&note); read != read_as_.end()) {
      message.ended = moment(other, *read->second);
      message.ended.at = std::max(message.ended.at, message.sent.at);
    } else if (note.kind == Note::Kind::sent && has_recording) {
      message.fate = end_ - note.at < kUnderWayMax ? sim::MessageFate::under_way : sim::MessageFate::lost;
    }
    story_.messages.push_back(std::move(message));
  }

  sim::StoryMessage one_sided(std::uint32_t lane, std::uint32_t other, const Note& note, bool is_sent, sim::MessageKind kind) {
    const sim::StoryMoment here = moment(lane, note);
    const sim::StoryMoment there = moment(other, note.at + (is_sent ? kUnknownDelay : -kUnknownDelay));
    if (is_sent) return {lane, other, kind, sim::MessageFate::read, here, there, base::Term(note.term), note.text};
    return {other, lane, kind, sim::MessageFate::read, there, here, base::Term(note.term), note.text};
  }

  // Connections are assigned to the client lanes round-robin.
  void add_client_message(std::uint32_t lane, const Note& note) {
    const auto client =
        static_cast<std::uint32_t>(clients_.emplace(std::pair(lane, note.other), clients_.size() % kClientLanesMax).first->second);
    const auto client_lane = static_cast<std::uint32_t>(members_.size() + client);
    if (client_lane == story_.lanes.size()) story_.lanes.push_back({"c" + std::to_string(client + 1), false});
    const bool is_request = note.kind == Note::Kind::request;
    const bool is_answer = note.kind == Note::Kind::answer;
    const sim::MessageKind kind = is_request ? sim::MessageKind::request : is_answer ? sim::MessageKind::answer : sim::MessageKind::error;
    const sim::StoryMessage& message = story_.messages.emplace_back(one_sided(lane, client_lane, note, !is_request, kind));
    if (is_request) {
      const auto number = static_cast<std::uint32_t>(story_.operations.size());
      open_[{note.other, note.index}] = number;
      story_.operations.push_back({{client, number}, note.text, message.sent, {}, sim::OperationEnd::unknown, {}, {{message.sent, lane}}});
    } else if (const auto asked = open_.extract({note.other, note.index})) {
      sim::StoryOperation& operation = story_.operations[asked.mapped()];
      operation.ended = message.ended;
      operation.end = is_answer ? sim::OperationEnd::answered : sim::OperationEnd::unknown;
      operation.answer = note.text;
    }
  }

  const std::vector<IncidentLog>& incident_logs_;
  const std::vector<std::uint64_t> members_;
  const std::int64_t end_ = incident_logs_.front().end;
  std::int64_t origin_ = end_;
  std::int64_t detail_from_ = 0;
  std::map<const Note*, const Note*> read_as_;
  std::set<const Note*> was_sent_;
  std::map<std::tuple<std::int64_t, std::int64_t, std::uint64_t>, std::uint64_t> turns_;
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::size_t> clients_;  // by lane and connection
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::size_t> open_;     // operations, by connection and call
  sim::Story story_;
};

}  // namespace

void align_clocks(std::vector<IncidentLog>& incident_logs) {
  // Followers do not exchange messages, so one may have to be aligned through the leader.
  std::vector<IncidentLog*> aligned = {&incident_logs.front()};
  for (std::size_t i = 0; i < aligned.size(); ++i) {
    for (IncidentLog& other : incident_logs) {
      if (std::find(aligned.begin(), aligned.end(), &other) != aligned.end()) continue;
      const std::optional<std::int64_t> there = short_delay(*aligned[i], other);
      const std::optional<std::int64_t> back = short_delay(other, *aligned[i]);
      if (!there || !back) continue;
      aligned.push_back(&other);
      const std::int64_t ahead = *there < 0 || *back < 0 ? (*there - *back) / 2 : 0;
      for (Note& note : other.notes) note.at -= ahead;
      other.detail_from -= ahead;
      other.end -= ahead;
    }
  }
  for (IncidentLog& one : incident_logs) std::erase_if(one.notes, [&](const Note& note) { return note.at > incident_logs.front().end; });
}

std::vector<std::uint64_t> members_in(const std::vector<IncidentLog>& incident_logs) {
  std::vector<std::uint64_t> ids;
  const auto add = [&ids](std::uint64_t id) {
    if (std::find(ids.begin(), ids.end(), id) == ids.end()) ids.push_back(id);
  };
  for (const IncidentLog& one : incident_logs) add(one.self);
  for (const IncidentLog& one : incident_logs) {
    for (const Note& note : one.notes) {
      if (note.kind == Note::Kind::sent || note.kind == Note::Kind::read || (note.kind == Note::Kind::event && note.other != 0))
        add(note.other);
    }
  }
  return ids;
}

sim::Story story_of(const std::vector<IncidentLog>& incident_logs) { return TimelineWriter(incident_logs).write(); }

}  // namespace flight
