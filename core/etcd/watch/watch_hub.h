// core/etcd/watch/watch_hub.h: delivers changes to a member's watchers, exactly once and in order (behaviour reference §4.4, §4.6).
//
// A watcher that is up to date is *synced*: each change finds it by key, and is sent at the end of the turn. A watcher that starts in the
// past, or was too slow, *catches up* from the store's rows together with other such watchers (catch_up.h). No event is dropped, and a slow
// client blocks nothing: if its stream is full, it later gets the missed events from the rows.
//
// A turn notifies or moves only a limited number of watchers. Changes are queued, so that each watcher receives them in order. If they wait
// too long, or a snapshot is installed, the synced watchers switch to reading the rows, which delivers many changes per response. Until the
// hub has moved it, such a watcher is *outdated*: it receives no new change, and later catches up from where it was.
//
// Where etcd limits the responses per queue and the watchers per pass, the hub limits bytes and slices.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "core/etcd/answer.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/watch/catch_up.h"
#include "core/etcd/watch/pending_events.h"
#include "core/etcd/watch/watch_index.h"
#include "core/etcd/watch/watcher.h"
#include "core/node/request/slice_queue.h"
#include "io/clock.h"
#include "io/loop.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

class WatchHub final : public StoreFollower, private CatchUpListener {
 public:
  explicit WatchHub(ServiceContext& context);
  ~WatchHub();

  // Delivers the changes from watcher.next on, starting on a later turn. Requires: the watcher is fresh.
  void add(Watcher& watcher);
  // Removes a watcher, at any time and in any state. Its stream may be destroyed immediately afterwards.
  void remove(std::unique_ptr<Watcher> watcher);
  // The stream of these watchers can accept data again. It has held them since WatchSink::keep_behind().
  void on_room(base::IntrusiveList<WatchTurn>& behind);
  // Sends synced watchers as many events as this turn's budget allows. Call it before sending a progress notification. Returns false if
  // events remain, in which case no watcher's progress is known.
  bool flush();

  // The encoded response header for revision `at`. Valid until the next call, and shared by the responses of one entry.
  std::string_view header_at(mvcc::Revision at);

  // Whether the watcher has received everything up to the current revision, which is not below its start revision. Requires: flush()
  // returned true in this turn.
  bool is_up_to_date(const Watcher& watcher) const;
  // Checks is_up_to_date() for all `count` watchers of a stream, without visiting each. `start` is their highest start revision.
  bool are_up_to_date(const WatchSink& sink, std::size_t count, std::int64_t start) const;

  // on_changes() did not get all changes in [first, first_told), but they are in the store. So every synced watcher catches up from the
  // rows, even one that turns out to match none of them.
  void leave_to_history(mvcc::Revision first, mvcc::Revision first_told);

  // The queue for long work of watchers and their streams.
  node::SliceQueue& slices() { return slices_; }

 private:
  // The changes of one log entry to watched keys.
  struct Entry {
    Entry(mvcc::Revision its_revision, std::uint64_t its_slice) : revision(its_revision), slice(its_slice) {}
    mvcc::Revision revision;
    std::uint64_t slice;  // the last slice before it was queued
    PendingEvents news;
  };
  // Watchers that were synced when the hub switched to the rows. They have received everything below `first`.
  struct Outdated {
    explicit Outdated(mvcc::Revision from) : first(from) {}
    mvcc::Revision first;
    std::deque<Entry> entries;  // not yet sent to all of them; their notes refer to these
    base::IntrusiveList<WatchTurn> watchers;
  };
  class Mover final : public node::Sliced {
   public:
    explicit Mover(WatchHub& hub) : hub_(hub) {}
    void run_slice() override { hub_.move_outdated(); }

   private:
    WatchHub& hub_;
  };

  // StoreFollower
  void on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) override;
  void on_many_changes(mvcc::Revision revision) override { leave_to_history(context_.machine.store().current().next(), revision.next()); }
  void on_store_replaced(mvcc::Revision old_current) override;
  // CatchUpListener
  void on_caught_up(Watcher& watcher) override { set_synced(watcher); }
  void on_over(CatchUp& catch_up) override;
  void on_no_room(Watcher& watcher) override { set_behind(watcher); }
  void on_overtaken(Watcher& watcher, mvcc::Revision compacted) override;
  void on_too_large(Watcher& watcher, mvcc::Revision revision) override;
  void on_read_failed(const base::Error& error) override;

  void on_end_of_turn();
  void on_timer() { catch_up_waiting(); }
  void schedule_delivery();
  void deliver_some(io::Slice& slice, std::size_t bytes_max);
  std::size_t deliver_events(Entry& entry, Watcher& watcher);  // returns the bytes of events sent
  bool is_too_late() const;
  void place(Watcher& watcher);
  void gather_waiting();
  void set_synced(Watcher& watcher);
  void leave_synced(Watcher& watcher);
  bool is_outdated(const Watcher& watcher) const { return watcher.next < first_told_; }
  void move_outdated();
  void set_behind(Watcher& watcher);
  void catch_up_waiting();

  ServiceContext& context_;
  node::SliceQueue slices_;
  WatchIndex index_;  // of all watchers
  base::IntrusiveList<WatchTurn> synced_;
  mvcc::Revision first_told_;  // on_changes() has received every change from this revision on
  std::deque<Outdated> outdated_;
  Mover mover_{*this};
  base::IntrusiveList<WatchTurn> waiting_;
  std::array<std::unique_ptr<CatchUp>, kWalksMax> catch_ups_;  // null: not running
  std::deque<Entry> entries_;                                  // not yet sent to all watchers, oldest first
  std::uint64_t entries_bytes_ = 0;                            // of their changes
  std::optional<io::Slice> slice_;                             // the delivery budget of this turn or the last one
  std::uint64_t delivery_slices_ = 0;                          // delivery slices so far
  Header header_;                                              // the header that header_bytes_ encodes
  std::string header_bytes_;                                   // empty: none yet
  bool is_asked_ = false;                                      // an end-of-turn callback is pending
  bool is_within_turn_ = false;                                // that callback continues the same slice
  bool is_broken_ = false;                                     // a delivery failed, so nothing later is sent until the member stops
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace etcd
