// sim/aimed_faults.h: counts the protocol events of a run, and says when an aimed fault is due.
//
// An event is a coverage probe, or an io::Event under a name such as `vote_given` or `appended_command_8`. The aimed faults of a plan strike
// in their order, each right after the turn of its event. From the first one on, the plan's other scheduled faults no longer begin: a later
// fault would often repair what the aimed one broke. None of this order applies to second faults (sim/plan/second_faults.h).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/observer.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

using EventCounts = std::map<std::string, std::uint32_t, std::less<>>;

// The name is empty for an event that no fault can be aimed at.
std::string event_name(const io::Event& event);

class AimedFaults {
 public:
  struct Due {
    const Action* action = nullptr;
    std::uint32_t source = 0;  // the member at which its event occurred
  };

  // `plan` outlives it.
  explicit AimedFaults(const Plan& plan);

  void on_event(std::uint32_t member, std::string_view name);
  // Call these between turns.
  std::optional<Due> take_due();
  std::vector<Due> take_due_second_faults();
  bool has_struck() const { return has_struck_; }
  // The events since the plan's last aimed fault, or all events if it has none. Empty if one never struck.
  EventCounts counts() const { return waiting_.empty() ? counts_ : EventCounts(); }

 private:
  std::deque<const Action*> waiting_;
  std::optional<std::uint32_t> source_;  // set when the first waiting fault is due
  bool has_struck_ = false;
  EventCounts counts_;

  struct SecondFault {
    const Action* action = nullptr;
    std::uint32_t occurrences = 0;  // how often its event has occurred so far
  };
  std::multimap<std::string, SecondFault, std::less<>> second_faults_;  // by event
  std::vector<Due> due_second_faults_;
};

}  // namespace sim
