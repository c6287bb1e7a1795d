// core/etcd/watch/catch_up.h: replays history from the store to a batch of lagging watchers, in slices, until they reach the current
// revision.
//
// One scan of the rows serves the whole batch. It starts at the oldest revision that any watcher needs, and the other watchers skip what
// they already have. All events of a revision go into one response, so a revision larger than a slice is collected over several slices.
//
//   joining -> members -> caught up
//
// A batch may have 100 000 watchers, so no turn visits all of them. They join incrementally before the scan starts, and matching and
// sending are incremental too. At the end they leave in groups, and before each group the scan covers the changes made meanwhile. So a
// watcher that leaves has received every event exactly once.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/watch/pending_events.h"
#include "core/etcd/watch/watch_index.h"
#include "core/etcd/watch/watcher.h"
#include "core/node/request/slice_queue.h"
#include "io/slice.h"
#include "storage/mvcc/history_scan.h"

namespace etcd::inline lockstep_internal {

class CatchUp;

class CatchUpListener {
 public:
  // The watcher has received all readable events. In this and the next three callbacks, it has left the batch.
  virtual void on_caught_up(Watcher& watcher) = 0;
  // The watcher's stream is full. watcher.next is the first revision that it still needs.
  virtual void on_no_room(Watcher& watcher) = 0;
  // The next revision that the watcher needs is compacted.
  virtual void on_overtaken(Watcher& watcher, mvcc::Revision compacted) = 0;
  // The events of this revision do not fit into memory.
  virtual void on_too_large(Watcher& watcher, mvcc::Revision revision) = 0;
  // A file of the store cannot be read: the member stops.
  virtual void on_read_failed(const base::Error& error) = 0;
  // All watchers have left. The listener may destroy `catch_up` within this call.
  virtual void on_over(CatchUp& catch_up) = 0;

 protected:
  ~CatchUpListener() = default;
};

class CatchUp final : private node::Sliced {
 public:
  // The watchers are in `index`, and no other batch uses the same `to`.
  CatchUp(ServiceContext& context, WatchIndex& index, Listening to, node::SliceQueue& queue, CatchUpListener& listener)
      : context_(context), index_(index), to_(to), queue_(queue), listener_(listener) {}

  // Takes over these watchers, which stay in the waiting state until they have joined. Each needs the revisions from its `next` on. The
  // work continues on later turns.
  void begin(base::IntrusiveList<WatchTurn>& watchers);
  // Removes the watcher, and sets its `next` to the first revision that it still needs. Requires: it is a member of the batch.
  void leave(Watcher& watcher);

 private:
  void run_slice() override;
  mvcc::Revision wanted_by(const Watcher& watcher) const;
  // These return false if work remains for a later slice.
  bool let_join(io::Slice& slice);
  bool drop_overtaken(io::Slice& slice);
  bool find_watchers(io::Slice& slice);
  bool deliver_events(io::Slice& slice);
  void walk(io::Slice& slice);
  void release_watchers(io::Slice& slice);
  void requeue_or_finish();
  void fail(const base::Error& error);

  ServiceContext& context_;
  WatchIndex& index_;
  const Listening to_;
  node::SliceQueue& queue_;
  CatchUpListener& listener_;
  base::IntrusiveList<WatchTurn> joining_;
  base::IntrusiveList<WatchTurn> members_;
  std::optional<mvcc::Revision> compacted_;  // being checked against the members, a few per turn
  base::IntrusiveList<WatchTurn> kept_;      // members that have passed that check
  mvcc::HistoryScan scan_;
  PendingEvents news_;       // collected, and not sent yet
  bool is_telling_ = false;  // they are being sent, and nothing is collected meanwhile
  bool is_due_ = false;      // they must be sent before another revision is read
  bool has_begun_ = false;   // scan_ has started
  bool has_failed_ = false;  // a disk read has failed
  mvcc::Revision position_;  // all earlier revisions are sent or collected, and this one perhaps in part
};

}  // namespace etcd
