#include "io/measures.h"

#include "io/measure_list.h"

namespace io::inline lockstep_internal {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// The buckets of etcd, where it has the same metric (behaviour reference §12).
Histogram::Bounds bounds_of(Timed what) {
  switch (what) {
    case Timed::store_backup: return {milliseconds(10), 17};
    case Timed::snapshot_arrival: return {milliseconds(100), 10};
    case Timed::turn: return {microseconds(100), 14};
    case Timed::log_write:
    case Timed::log_sync:
    case Timed::store_commit:
    case Timed::store_checkpoint:
    case Timed::snapshot_sync: break;
  }
  return {milliseconds(1), 14};
}

Histogram::Bounds bounds_of(TimedByKind what) {
  return what == TimedByKind::request ? Histogram::Bounds{milliseconds(1), 14} : Histogram::Bounds{microseconds(100), 20};
}

}  // namespace

void Transfers::end(bool is_complete, base::Instant now) {
  if (!began_) return;
  if (is_complete) took_.add(now - *began_);
  else ++failures_;
  began_.reset();
}

Measures::Measures() : counts_(kCountCount), times_(kTimedCount), tallies_(kTalliedCount), by_kind_(kTimedByKindCount) {
  for (std::size_t what = 0; what < kTimedCount; ++what) times_[what] = Histogram(bounds_of(static_cast<Timed>(what)));
}

void Measures::note_apply(base::Duration duration) {
  if (duration > slow_apply_) add(Count::slow_applies);
}

void Measures::add(TimedByKind what, std::uint8_t kind, bool is_good, base::Duration duration) {
  ByKind& times = by_kind_[static_cast<std::size_t>(what)];
  auto found = times.find({kind, is_good});
  if (found == times.end()) found = times.try_emplace({kind, is_good}, Histogram(bounds_of(what))).first;
  found->second.add(duration);
}

}  // namespace io
