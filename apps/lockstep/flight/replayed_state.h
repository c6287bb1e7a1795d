// apps/lockstep/flight/replayed_state.h: how a replayed member stands, by the events that it has told of.
#pragma once

#include <string>

#include "io/observer.h"

namespace lockstep {

class ReplayedState {
 public:
  void on_event(const io::Event& event);
  std::string text() const;  // lines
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

}  // namespace lockstep
