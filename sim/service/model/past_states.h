// sim/service/model/past_states.h: the rows after each committed entry. Streams and stale reads are served from such earlier states.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "sim/service/model/execution.h"
#include "sim/service/model/rows.h"

namespace sim::service::inline lockstep_internal {

// It only moves forward.
struct PastState {
  std::size_t index = 0;  // the index of its last entry
  Tables tables = {};
  Moment moment = {};
};

class PastStates {
 public:
  // Call it for each entry in order. `now` is the true time.
  void add(Changes changes, const Moment& after, base::Duration now) { entries_.push_back({std::move(changes), after, now}); }

  std::size_t last_index() const { return entries_.size(); }
  // Returns false if the state is the present one.
  bool advance(PastState& state) const {
    if (state.index == entries_.size()) return false;
    const Entry& entry = entries_[state.index++];
    apply_changes(entry.changes, state.tables);
    state.moment = entry.after;
    return true;
  }
  void advance_to(PastState& state, std::size_t index) const {
    while (state.index < index && advance(state)) {
    }
  }
  // Whether the state had been replaced by that time.
  bool was_obsolete(const PastState& state, base::Duration at) const {
    return state.index < entries_.size() && entries_[state.index].committed_at <= at;
  }

 private:
  struct Entry {
    Changes changes;
    Moment after;
    base::Duration committed_at;
  };
  std::vector<Entry> entries_;
};

}  // namespace sim::service
