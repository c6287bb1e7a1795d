#include "io/label_counts.h"

#include <algorithm>

namespace io::inline lockstep_internal {

std::uint64_t& LabelCounts::at(const Words& words) {
  if (last_ != counts_.end() && std::equal(words.begin(), words.end(), last_->first.begin())) return last_->second;
  Key key;
  std::copy(words.begin(), words.end(), key.begin());
  const auto found = counts_.find(key);
  if (found == counts_.end()) {
    const auto chosen = std::find_if(key.rbegin(), key.rend(), [](const std::string& word) { return !word.empty(); });
    if (chosen != key.rend() && (counts_.size() >= kKeysMax || chosen->size() > kWordBytesMax)) *chosen = kOther;
  }
  last_ = counts_.try_emplace(key, 0).first;
  return last_->second;
}

}  // namespace io
