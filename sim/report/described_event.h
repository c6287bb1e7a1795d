// sim/report/described_event.h: what a story makes of a member's event, be the member simulated or replayed.
#pragma once

#include <string>
#include <vector>

#include "io/observer.h"
#include "sim/report/story.h"

namespace sim {

// A StoryEvent without its moment and its lanes.
struct DescribedEvent {
  StoryKind kind = StoryKind::started;
  base::EntryId entry;
  base::MemberId other;
  std::string text;
};

std::vector<DescribedEvent> told_events(const io::Event& event);
// Who the member says that it is; none if this event does not say.
base::MemberId self_in(const io::Event& event);

}  // namespace sim
