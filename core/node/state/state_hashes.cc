#include "core/node/state/state_hashes.h"

namespace node::inline lockstep_internal {

void StateHashes::note(base::LogIndex applied, const base::Hash128& state) {
  if (recent_.size() < recent_max_) recent_.emplace_back();
  recent_[noted_count_++ % recent_max_] = {applied, state};

  std::uint64_t count = applied.value();
  for (std::array<Mark, kStride>& row : rows_) {
    row[count % kStride] = {applied, state};
    if (count % kStride != 0) return;
    count /= kStride;
  }
}

std::map<base::LogIndex, base::Hash128> StateHashes::all() const {
  std::map<base::LogIndex, base::Hash128> all = pinned_;
  for (const std::array<Mark, kStride>& row : rows_) {
    for (const Mark& mark : row) {
      if (mark.index != base::LogIndex()) all.emplace(mark.index, mark.state);
    }
  }
  return all;
}

void StateHashes::pin(base::LogIndex index) {
  for (const Mark& mark : recent_) {
    if (mark.index == index) pinned_[index] = mark.state;
  }
  if (pinned_.size() > kPinnedMax) pinned_.erase(pinned_.begin());
}

}  // namespace node
