// apps/lib/hosting/replay/replayed_state.h: tracks the Raft state of a replayed member from the events that it emits.
#pragma once

#include <string>

#include "io/observer.h"

namespace hosting::inline lockstep_internal {

class ReplayedState {
 public:
  void on_event(const io::Event& event);
  std::string text() const;  // several lines
  const base::Hash128& state() const { return state_; }

 private:
  base::MemberId self_;
  io::PartTaken part_;
  base::EntryId last_;
  base::LogIndex synced_;
  base::LogIndex committed_;
  base::LogIndex applied_;
  base::LogIndex stored_;
  base::Hash128 state_;
};

}  // namespace hosting
