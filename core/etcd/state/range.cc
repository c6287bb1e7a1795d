#include "core/etcd/state/range.h"

#include <algorithm>
#include <cstdint>

#include "core/etcd/errors.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::RangeRequest;

Refusal check_range(const mvcc::Store& store, const RangeRequest& request, mvcc::Revision newest) {
  if (request.revision() == 0) return std::nullopt;
  if (request.revision() < 0) {
    const bool is_forgiven = request.revision() == -1 && !store.compacted();
    return is_forgiven ? Refusal() : ErrorId::compacted;
  }
  const std::expected<mvcc::Revision, mvcc::RevisionError> at = store.readable(request.revision(), newest);
  return at ? Refusal() : refusal_of(at.error());
}

ScanBudget scan_budget(const io::Slice& slice) {
  constexpr std::uint64_t kKilobytesMax = 1024;  // a step of a megabyte
  return {slice.left(io::Work::key_seen), slice.left(io::Work::row_read), std::min(slice.left(io::Work::kilobyte), kKilobytesMax) * 1024};
}

}  // namespace etcd
