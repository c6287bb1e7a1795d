#include "storage/mvcc/key_history.h"

#include <algorithm>

#include "core/base/assert.h"

namespace mvcc::inline lockstep_internal {

const KeyVersion* KeyHistory::live_at(Revision at) const {
  const KeyVersion* version = &versions_.back();  // nearly every read wants the newest
  if (version->modified > at) {
    const auto* const after =
        std::upper_bound(versions_.begin(), versions_.end(), at, [](Revision wanted, const KeyVersion& v) { return wanted < v.modified; });
    if (after == versions_.begin()) return nullptr;
    version = after - 1;
  }
  return version->is_tombstone() ? nullptr : version;
}

std::size_t KeyHistory::superfluous_count(Revision at) const {
  const auto* const first_kept =
      std::lower_bound(versions_.begin(), versions_.end(), at, [](const KeyVersion& v, Revision wanted) { return v.modified < wanted; });
  const auto count = static_cast<std::size_t>(first_kept - versions_.begin());
  if (count == 0) return 0;
  const bool is_replaced_at = first_kept != versions_.end() && first_kept->modified == at;
  return is_replaced_at || versions_[count - 1].is_tombstone() ? count : count - 1;
}

KeyVersion KeyHistory::next_put(Revision revision, RowId row) const {
  if (versions_.empty() || newest().is_tombstone()) return {revision, revision, 1, row};
  return {revision, newest().created, newest().version + 1, row};
}

void KeyHistory::push(const KeyVersion& version) {
  ASSERT(versions_.empty() || newest().row < version.row);
  ASSERT(versions_.empty() || newest().modified <= version.modified);
  versions_.push_back(version);
}

void KeyHistory::cut_oldest(std::size_t count) {
  ASSERT(count <= versions_.size());
  versions_.erase(versions_.begin(), versions_.begin() + static_cast<std::ptrdiff_t>(count));
  if (versions_.capacity() > 4 * versions_.size()) versions_.shrink_to_fit();
}

}  // namespace mvcc
