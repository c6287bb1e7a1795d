// sim/report/described_event.h: converts an event of a simulated or replayed member into timeline events.
#pragma once

#include <string>
#include <vector>

#include "io/observer.h"
#include "sim/report/story.h"

namespace sim::inline lockstep_internal {

// A StoryEvent without its time and its lanes.
struct DescribedEvent {
  StoryKind kind = StoryKind::started;
  base::EntryId entry;
  base::MemberId other;
  std::string text;
};

std::vector<DescribedEvent> told_events(const io::Event& event);
// The member's own id, or none if this event does not carry it.
base::MemberId self_in(const io::Event& event);

}  // namespace sim
