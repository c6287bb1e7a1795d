#include "apps/lib/hosting/replay/replayed_state.h"

#include <algorithm>
#include <variant>

#include "core/base/overloaded.h"
#include "core/base/report_text.h"

namespace hosting::inline lockstep_internal {

void ReplayedState::on_event(const io::Event& event) {
  const auto take_store = [this](const base::StoreMark& store, const base::Hash128& state) {
    applied_ = stored_ = store.applied;
    committed_ = std::max(committed_, applied_);
    state_ = state;
  };
  std::visit(base::Overloaded{[&](const io::Recovered& e) {
                                self_ = e.self;
                                last_ = e.last;
                                synced_ = e.last.index;
                                take_store(e.store, e.state);
                              },
                              [&](const io::Installed& e) { take_store(e.store, e.state); }, [&](const io::PartTaken& e) { part_ = e; },
                              [&](const io::Appended& e) { last_ = e.id; }, [&](const io::LogReplaced& e) { last_ = e.last; },
                              [&](const io::LogSynced& e) { synced_ = e.last; }, [&](const io::Committed& e) { committed_ = e.id.index; },
                              [&](const io::StoreDurable& e) { stored_ = e.mark.applied; },
                              [&](const io::Applied& e) {
                                applied_ = e.id.index;
                                state_ = e.state;
                              },
                              [](const auto& /*other*/) {}},
             event);
}

std::string ReplayedState::text() const {
  if (self_ == base::MemberId::none) return "  the member has not opened its files\n";
  const std::string leader = part_.leader == base::MemberId::none ? "no leader" : to_text(part_.leader);
  const std::string part = part_.part == io::Part::leader      ? "is the leader"
                           : part_.part == io::Part::candidate ? "is a candidate"
                                                               : "follows " + leader;
  return "  member " + to_text(self_) + " " + part + " in term " + to_text(std::max(part_.term, last_.term)) +
         "\n  its Raft log ends with " + base::entry_label(last_) + " and is durable up to index " + to_text(synced_) + "\n  committed " +
         to_text(committed_) + ", applied " + to_text(applied_) + ", durable in the store " + to_text(stored_) + "\n";
}

}  // namespace hosting
