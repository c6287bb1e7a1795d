#include "apps/lib/flight/incident/incident.h"

#include <doctest/doctest.h>

namespace lockstep {

TEST_CASE("messages reveal the clock offsets, even of a member that never exchanged one with the first") {
  constexpr std::int64_t kMillisecond = 1'000'000;
  const std::int64_t clocks[] = {5000 * kMillisecond, 5300 * kMillisecond, 4200 * kMillisecond};
  std::vector<flight::IncidentLog> all(3);
  std::int64_t now = 0;
  const auto send = [&](std::size_t from, std::size_t to, std::uint64_t ordinal) {
    all[from].notes.push_back(
        {.kind = flight::Note::Kind::sent, .index = ordinal, .other = to + 1, .turn = ordinal, .at = clocks[from] + now});
    now += kMillisecond;
    all[to].notes.push_back(
        {.kind = flight::Note::Kind::read, .index = ordinal, .other = from + 1, .turn = ordinal, .at = clocks[to] + now});
  };
  for (std::uint64_t ordinal = 1; ordinal <= 5; ++ordinal) {
    for (const std::size_t follower : {0U, 1U}) {
      send(2, follower, ordinal);
      send(follower, 2, ordinal);
    }
  }
  for (std::size_t i = 0; i < all.size(); ++i) all[i].self = i + 1;
  all[0].end = clocks[0] + now;
  send(2, 1, 6);  // it is read after the incident

  flight::align_clocks(all);
  sim::Story story = flight::story_of(all);
  REQUIRE_EQ(story.messages.size(), 21);
  CHECK(story.messages.back().fate == sim::MessageFate::under_way);
  story.messages.pop_back();
  for (const sim::StoryMessage& message : story.messages) {
    CHECK_EQ((message.ended.at - message.sent.at).count(), kMillisecond);
    CHECK_LT(message.sent.turn, message.ended.turn);
    CHECK_EQ(story.own_turns[message.ended.turn - 1].lane, message.to);
  }
}

}  // namespace lockstep
