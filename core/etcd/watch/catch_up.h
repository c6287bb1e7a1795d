// core/etcd/watch/catch_up.h: watchers that are behind, led through history together, slice by slice, until they are where the store is.
//
// One walk over the rows serves all of them, from the revision that the furthest behind wants on. Whoever has less to learn skips what he
// knows. All events of a revision go into one response; a revision that is larger than a slice is gathered over several.
//
//   joining -> members -> caught up
//
// There may be a hundred thousand of them, and no turn looks at all. They join bit by bit, before the walk begins. A change looks for those who
// want it, and they are told what was gathered, likewise. At its end they go bit by bit, and before each bit the walk goes on to what was changed
// meanwhile: so who goes knows everything, and nothing twice.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/request/slice_queue.h"
#include "core/etcd/watch/pending_events.h"
#include "core/etcd/watch/watch_index.h"
#include "core/etcd/watch/watcher.h"
#include "io/slice.h"
#include "storage/mvcc/history_scan.h"

namespace etcd {

class CatchUp;

class CatchUpListener {
 public:
  // It knows everything that can be read, and is not a member any more.
  virtual void on_caught_up(Watcher& watcher) = 0;
  // What its stream would not take it still wants: watcher.next says from where on. It is not a member any more.
  virtual void on_no_room(Watcher& watcher) = 0;
  // What it wants next is compacted. Likewise.
  virtual void on_overtaken(Watcher& watcher, mvcc::Revision compacted) = 0;
  // The events of this revision do not fit into memory. Likewise.
  virtual void on_too_large(Watcher& watcher, mvcc::Revision revision) = 0;
  // A file of the store cannot be read: the member stops.
  virtual void on_read_failed(const base::Error& error) = 0;
  // All have gone. It is of no further use, and may be destroyed within this.
  virtual void on_over(CatchUp& catch_up) = 0;

 protected:
  ~CatchUpListener() = default;
};

class CatchUp final : private Sliced {
 public:
  // The watchers are in `index`, where nobody else listens to the same walk.
  CatchUp(ServiceContext& context, WatchIndex& index, Listening to, SliceQueue& queue, CatchUpListener& listener)
      : context_(context), index_(index), to_(to), queue_(queue), listener_(listener) {}

  // Takes all of these, which are waiting until they have joined; their `next` says what each wants. Goes on by itself, on later turns.
  void begin(base::IntrusiveList<WatchTurn>& watchers);
  // It leaves, and its `next` says what it wants. Requires: it is a member.
  void leave(Watcher& watcher);

 private:
  void run_slice() override;
  mvcc::Revision wanted_by(const Watcher& watcher) const;
  // False: there is more for a later slice.
  bool let_join(io::Slice& slice);
  bool drop_overtaken(io::Slice& slice);
  bool find_watchers(io::Slice& slice);
  bool tell(io::Slice& slice);
  void walk(io::Slice& slice);
  void let_go(io::Slice& slice);
  void go_on();
  void fail(const base::Error& error);

  ServiceContext& context_;
  WatchIndex& index_;
  const Listening to_;
  SliceQueue& queue_;
  CatchUpListener& listener_;
  base::IntrusiveList<WatchTurn> joining_;
  base::IntrusiveList<WatchTurn> members_;
  std::optional<mvcc::Revision> compacted_;  // members are compared with it, some each turn,
  base::IntrusiveList<WatchTurn> kept_;      // and these have passed
  mvcc::HistoryScan scan_;
  PendingEvents news_;       // gathered, and not told yet
  bool is_telling_ = false;  // them: nothing is gathered meanwhile
  bool is_due_ = false;      // it is told before another revision is read
  bool has_begun_ = false;   // scan_ has
  bool has_failed_ = false;  // the disk has
  mvcc::Revision position_;  // members know, or have gathered, everything below it; of itself perhaps a part
};

}  // namespace etcd
