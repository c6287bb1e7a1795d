// core/etcd/watch/pending_events.h: changes that watchers are about to be told, and who is to be told of which.
//
//   add() -> find() -> next() and events_for(), for each that was found
//
// A change is kept once, however many want it, and encoded once or twice: without and with what was there before. A watcher notes by number what
// concerns him. Each step takes as many turns as it needs, while watchers come and go.
#pragma once

#include <absl/container/inlined_vector.h>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "core/etcd/watch/watch_events.h"
#include "core/etcd/watch/watch_index.h"
#include "core/etcd/watch/watcher.h"
#include "io/slice.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/store.h"

namespace etcd {

class PendingEvents {
 public:
  // `record` is what `fields` were decoded from. In the order of the log.
  void add(mvcc::RowKind kind, mvcc::Revision revision, const mvcc::Record& fields, std::string_view record);
  bool is_empty() const { return changes_.empty(); }
  // In bytes, of all changes; and of all that was noted, a change as often as somebody wants it.
  std::uint64_t size() const { return size_; }
  std::uint64_t noted_size() const { return noted_size_; }

  // Notes for all who listen what they want of the changes, unless `is_told(watcher)`. False: the slice is over, and there is more.
  template <typename IsTold>
  bool find(WatchIndex& index, Listening to, io::Slice& slice, const IsTold& is_told) {
    for (; found_ < changes_.size(); ++found_) {
      const Change& change = changes_[found_];
      const auto note = [&](Watcher& watcher) {
        if (change.revision >= watcher.next && watcher.wants(change.kind) && !is_told(watcher)) note_for(watcher);
      };
      if (!index.visit(search_, to, change.key(), slice, note)) return false;
    }
    return true;
  }
  // Nobody else is looked for.
  void stop() {
    search_.stop();
    found_ = changes_.size();
  }

  // Somebody for whom something was noted, the first to be found first. Null: nobody is left.
  Watcher* next() { return untold_.is_empty() ? nullptr : &static_cast<Watcher&>(untold_.front()); }
  struct Previous {
    enum class Outcome : std::uint8_t {
      unfinished,  // the slice is over, and there is more
      read,
      cut,        // enough for one response: the watcher's notes from `revision` on were dropped
      too_large,  // the events of `revision` alone are above the limit
    };
    Outcome outcome = Outcome::read;
    mvcc::Revision revision = {};
  };
  // What was there before the changes that were noted for him, if he wants that: each is a row to be read, and one revision may have a
  // million. An error is the disk's.
  base::Result<Previous> read_previous(mvcc::Store& store, Watcher& watcher, const io::Slice& slice, std::uint64_t revision_bytes_max);
  // Everything that was noted for him, until the next call. An error is the disk's.
  base::Result<const EventBatch*> events_for(mvcc::Store& store, const Watcher& watcher);
  // The first revision of that. Requires: there is something.
  mvcc::Revision first_for(const Watcher& watcher) const { return changes_[watcher.news.front()].revision; }
  // He was told, or learns of it in another way.
  static void forget(Watcher& watcher);

  // Forgets the changes. False: there are more than the slice has time for, and nothing may be added yet. Requires: next() is null.
  bool clear(io::Slice& slice);

 private:
  struct Change {
    std::string_view key() const { return std::string_view(record).substr(key_at, key_size); }

    mvcc::RowKind kind = mvcc::RowKind::put;
    bool is_creation = false;  // of the key
    mvcc::Revision revision;
    std::string record;
    std::size_t key_at = 0;  // in the record
    std::size_t key_size = 0;
    std::array<std::optional<EventBatch>, 2> events;  // without and with what was there before; once somebody wants it
  };

  void note_for(Watcher& watcher);
  base::Result<const EventBatch*> encode(mvcc::Store& store, Change& change, bool with_previous);

  std::deque<Change> changes_;  // one revision may have a million, and none of them moves
  std::uint64_t size_ = 0;
  std::uint64_t noted_size_ = 0;
  std::size_t found_ = 0;  // of the changes, those of which everybody knows whether he wants them
  WatchSearch search_;     // for the next one
  base::IntrusiveList<WatchTouch> untold_;
  const Watcher* previous_of_ = nullptr;             // for whom the last call has read: perhaps he is gone
  std::size_t previous_read_ = 0;                    // so many of what was noted for him
  std::uint64_t previous_bytes_ = 0;                 // of their events,
  std::uint64_t revision_bytes_ = 0;                 // and of those of the last revision
  EventBatch joined_;                                // the events of several changes, for those who want just
  absl::InlinedVector<std::uint32_t, 2> joined_of_;  // these,
  bool is_joined_with_previous_ = false;             // and want this
};

}  // namespace etcd
