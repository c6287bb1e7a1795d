#include "apps/lib/flight/incident/incident_log.h"

#include <deque>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>
#include <variant>

#include "sim/report/described_event.h"
#include "sim/report/words.h"

namespace flight::inline lockstep_internal {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Note, kind, code, term, index, other, text, path, bytes, turn, at)

namespace {

constexpr std::size_t kNotesMax = 20'000;
constexpr std::size_t kNoteBytesMax = 256U << 20U;
constexpr std::size_t kOutlineMax = 2'000;
constexpr std::size_t kAnswerBytesKept = 96;            // its header, and a few numbers
constexpr std::int64_t kClockErrorMax = 1'000'000'000;  // between members
constexpr base::Duration kGapMin = std::chrono::milliseconds(500);

class IncidentLogger final : public ReplayObserver {
 public:
  // Both times are in nanoseconds since 1970.
  IncidentLogger(const Wording& wording, std::int64_t began, std::int64_t incident)
      : ReplayObserver(wording), began_(began), incident_(incident) {}

  bool on_turn(const sim::StoryMoment& turn) override {
    if (began_ + turn.at.count() - kClockErrorMax > incident_ || notes_.size() > 3 * kNotesMax) return false;
    const base::Duration gap = turn.at - now().at;
    ReplayObserver::on_turn(turn);
    if (gap > kGapMin && self_ != base::MemberId::none) add({Note::Kind::gap, 0, 0, static_cast<std::uint64_t>(gap.count())});
    return true;
  }

  void on_event(const io::Event& event) override {
    if (const base::MemberId self = sim::self_in(event); self != base::MemberId::none) self_ = self;
    if (const auto* const appended = std::get_if<io::Appended>(&event)) uncommitted_[appended->id.index] = entry_words(*appended);
    for (sim::DescribedEvent& described : sim::told_events(event)) {
      if (described.kind == sim::StoryKind::committed) {
        if (auto words = uncommitted_.extract(described.entry.index)) described.text = std::move(words.mapped());
      }
      add({Note::Kind::event, static_cast<int>(described.kind), described.entry.term.value(), described.entry.index.value(),
           described.other.value(), std::move(described.text)});
    }
  }
  void on_process(sim::StoryKind what, std::string_view text) override {
    add({Note::Kind::event, static_cast<int>(what), 0, 0, 0, std::string(text)});
  }

  std::string findings() override {
    outline_.insert(outline_.end(), notes_.begin(), notes_.end());
    std::string bytes;
    nlohmann::json::to_cbor({{"self", self_.value()}, {"detail_from", detail_from_}, {"notes", outline_}}, bytes);
    return bytes;
  }

 private:
  void on_request(const Call& call, std::string_view message) override {
    add(Note::Kind::request, call, request_words(call, message), message);
  }
  void on_answer(const Call& call, std::string_view message) override {
    add(Note::Kind::answer, call, answer_words(call, message), message.substr(0, kAnswerBytesKept));
  }
  void on_status(const Call& call, const rpc::Status& status) override {
    if (status.code != rpc::StatusCode::ok)
      add({Note::Kind::status, static_cast<int>(status.code), 0, call.stream, call.connection, to_text(status)});
  }
  void on_raft(const Passage& passage, const raft::Message& message) override {
    sim::MessageWords words = sim::to_words(message);
    add({passage.is_sent ? Note::Kind::sent : Note::Kind::read, static_cast<int>(words.kind), raft::term_of(message).value(),
         passage.ordinal, passage.other.value(), std::move(words.text)});
  }
  void on_peer_lost(base::MemberId other) override { add({Note::Kind::peer_lost, 0, 0, 0, other.value()}); }

  void add(Note::Kind kind, const Call& call, std::string words, std::string_view bytes) {
    add({kind, 0, 0, call.stream, call.connection, std::move(words), std::string(call.path), std::string(bytes)});
  }
  // Notes after the incident never evict earlier ones.
  void add(Note note) {
    note.turn = now().turn;
    note.at = began_ + now().at.count();
    bytes_ += note.bytes.size();
    notes_.push_back(std::move(note));
    while ((notes_.size() > kNotesMax || bytes_ > kNoteBytesMax) && notes_.size() > 1 && notes_.back().at <= incident_) drop_oldest();
  }
  void drop_oldest() {
    Note& oldest = notes_.front();
    detail_from_ = oldest.at;
    bytes_ -= oldest.bytes.size();
    if (oldest.kind == Note::Kind::event && sim::is_of_the_picture(static_cast<sim::StoryKind>(oldest.code)))
      outline_.push_back(std::move(oldest));
    if (outline_.size() > kOutlineMax) outline_.erase(outline_.begin() + kOutlineMax / 2);  // keeps the oldest half
    notes_.pop_front();
  }

  const std::int64_t began_;
  const std::int64_t incident_;
  base::MemberId self_;
  std::map<base::LogIndex, std::string> uncommitted_;
  std::vector<Note> outline_;
  std::deque<Note> notes_;
  std::size_t bytes_ = 0;
  std::int64_t detail_from_ = 0;
};

}  // namespace

base::Result<std::vector<IncidentLog>> incident_logs_of(const hosting::Program& daemon, const Wording& wording,
                                                        const std::vector<Recording>& recordings, std::uint64_t until_turn) {
  std::vector<IncidentLog> all;
  for (const Recording& recording : recordings) {
    const std::int64_t began = recording.head.began.nanoseconds;
    const std::int64_t incident = all.empty() ? INT64_MAX : all.front().end;
    if (began > incident) {
      return base::fail(base::Code::invalid, recording.path + " begins after " + recordings.front().path +
                                                 " ends; list first the recording whose end you want to see");
    }
    for (const IncidentLog& other : all) {
      if (other.recording.head.began == recording.head.began) return base::fail(base::Code::invalid, recording.path + " is listed twice");
    }
    IncidentLogger incident_logger(wording, began, incident);
    base::Result<hosting::Played> played =
        hosting::play(daemon, recording, {.until_turn = all.empty() ? until_turn : 0, .replay_observer = &incident_logger});
    if (!played) return base::fail(played.error());
    const nlohmann::json found = nlohmann::json::from_cbor(std::exchange(played->findings, {}));
    all.push_back(
        {recording, *played, found["self"], found["notes"].get<std::vector<Note>>(), found["detail_from"], began + played->nanoseconds});
  }
  return all;
}

}  // namespace flight
