// core/etcd/watch/watch_hub.h: tells the watchers of a member what changes, each exactly once and in order (behaviour reference §4.4, §4.6).
//
// Who is up to date is *synced*: a change finds him by its key, and he is told when the turn ends. Who begins in the past, or was too slow,
// *catches up* from the rows of the store, together with the others that do (catch_up.h). Nothing is ever dropped, and nobody waits for a slow
// client: one whose stream has no room is told later, from the rows, of what he missed.
//
// However many want a change, or change their state at once, a turn tells or moves only some of them. Changes wait for each other, so that each
// watcher hears of them in their order. When they wait too long history goes on without those who are up to date, as it does when a snapshot is
// installed: who reads the rows hears of many changes at a time. He is *outdated* until he is moved: he hears of no change, and catches up from
// where he was.
//
// The numbers of etcd for this (responses in a queue, watchers in a pass) have bytes and slices in their place.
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
#include "core/etcd/request/slice_queue.h"
#include "core/etcd/watch/catch_up.h"
#include "core/etcd/watch/pending_events.h"
#include "core/etcd/watch/watch_index.h"
#include "core/etcd/watch/watcher.h"
#include "io/clock.h"
#include "io/loop.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd {

class WatchHub final : public StoreFollower, private CatchUpListener, private io::EndOfTurn, private io::Timer {
 public:
  explicit WatchHub(ServiceContext& context);
  ~WatchHub();

  // From here on the watcher is told of changes at watcher.next and later, on later turns than this. Requires: it is fresh.
  void add(Watcher& watcher);
  // No more of it. At any time, in any state. The stream may go at once.
  void remove(std::unique_ptr<Watcher> watcher);
  // The stream of these has room again; it was told to keep them.
  void on_room(base::IntrusiveList<WatchTurn>& behind);
  // Tells those who are synced what this turn has time for. Whoever tells a client how far it is calls this first. False: there is more, and
  // nobody knows how far he is.
  bool flush();

  // The header of a response that says `at`, encoded; until the next call. Those of one entry share it.
  std::string_view header_at(mvcc::Revision at);

  // He has been told of everything up to the current revision, and that is not below where he begins. Requires: flush() was true in this turn.
  bool is_up_to_date(const Watcher& watcher) const;
  // The same of all `count` watchers of a stream, of which the last to begin does so at `start`; without looking at each.
  bool are_up_to_date(const WatchSink& sink, std::size_t count, std::int64_t start) const;

  // on_changes() was not told of everything in [first, first_told), and that can be read: whoever is up to date reads it from the rows, in its
  // turn. Whoever watches something else comes back with nothing.
  void leave_to_history(mvcc::Revision first, mvcc::Revision first_told);

  // Where watchers and their streams do long work.
  SliceQueue& slices() { return slices_; }

 private:
  // What one entry of the log has changed, where somebody watches.
  struct Entry {
    Entry(mvcc::Revision its_revision, std::uint64_t its_slice) : revision(its_revision), slice(its_slice) {}
    mvcc::Revision revision;
    std::uint64_t slice;  // the last one before it came
    PendingEvents news;
  };
  // Those who were up to date when history went on without them, and know everything below `first`.
  struct Outdated {
    explicit Outdated(mvcc::Revision from) : first(from) {}
    mvcc::Revision first;
    std::deque<Entry> entries;  // that some of them were still to be told: they have notes of these
    base::IntrusiveList<WatchTurn> watchers;
  };
  class Mover final : public Sliced {
   public:
    explicit Mover(WatchHub& hub) : hub_(hub) {}
    void run_slice() override { hub_.move_outdated(); }

   private:
    WatchHub& hub_;
  };

  // StoreFollower
  void on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) override;
  void on_many_changes(mvcc::Revision revision) override { leave_to_history(revision, revision.next()); }
  void on_store_replaced(mvcc::Revision old_current) override {
    leave_to_history(old_current.next(), context_.machine.store().current().next());
  }
  // CatchUpListener
  void on_caught_up(Watcher& watcher) override { set_synced(watcher); }
  void on_over(CatchUp& catch_up) override;
  void on_no_room(Watcher& watcher) override { set_behind(watcher); }
  void on_overtaken(Watcher& watcher, mvcc::Revision compacted) override;
  void on_too_large(Watcher& watcher, mvcc::Revision revision) override;
  void on_read_failed(const base::Error& error) override;

  void on_end_of_turn() override;
  void on_timer() override { catch_up_waiting(); }
  void ask();
  void tell_some(io::Slice& slice, std::size_t bytes_max);
  std::size_t tell(Entry& entry, Watcher& watcher);  // how many bytes of events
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
  SliceQueue slices_;
  WatchIndex index_;  // of all watchers
  base::IntrusiveList<WatchTurn> synced_;
  mvcc::Revision first_told_;  // on_changes() was told of everything from here on
  std::deque<Outdated> outdated_;
  Mover mover_{*this};
  base::IntrusiveList<WatchTurn> waiting_;
  std::array<std::unique_ptr<CatchUp>, kWalksMax> catch_ups_;  // null: not under way
  std::deque<Entry> entries_;                                  // that not everybody was told yet, oldest first
  std::uint64_t entries_bytes_ = 0;                            // of their changes
  std::optional<io::Slice> slice_;                             // of this turn, or the last one, for telling them
  std::uint64_t told_slices_ = 0;                              // so many there were
  Header header_;                                              // which header_bytes_ is
  std::string header_bytes_;                                   // empty: none yet
  bool is_asked_ = false;                                      // the loop will call,
  bool is_within_turn_ = false;                                // for more of the same slice
  bool is_broken_ = false;  // something could not be told: nothing that comes after it is, until the member stops
};

}  // namespace etcd
