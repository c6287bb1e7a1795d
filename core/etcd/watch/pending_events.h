// core/etcd/watch/pending_events.h: changes that are about to be sent to watchers, and which watcher needs which.
//
//   add() -> find() -> next() and events_for(), for each watcher found
//
// A change is stored once, however many watchers need it, and encoded at most twice: with and without prev_kv. Each watcher notes the
// indices of its changes. Every step may take several turns, while watchers are added and removed.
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
#include "core/etcd/config.h"
#include "core/etcd/watch/watch_events.h"
#include "core/etcd/watch/watch_index.h"
#include "core/etcd/watch/watcher.h"
#include "io/slice.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

class PendingEvents {
 public:
  // `fields` is the decoded `record`. Changes must be added in log order.
  void add(mvcc::RowKind kind, mvcc::Revision revision, const mvcc::Record& fields, std::string_view record);
  bool is_empty() const { return changes_.empty(); }
  // The bytes of all changes; and the bytes to send, which count a change once for each watcher that needs it.
  std::uint64_t size() const { return size_; }
  std::uint64_t noted_size() const { return noted_size_; }

  // Notes each change for the listening watchers that match it, unless `is_told(watcher)`. Returns false if it needs another slice.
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
  // Ends the search for watchers.
  void stop() {
    search_.stop();
    found_ = changes_.size();
  }

  // The next watcher with noted changes, in the order found, or null if none is left.
  Watcher* next() { return pending_watchers_.is_empty() ? nullptr : &static_cast<Watcher&>(pending_watchers_.front()); }
  struct Previous {
    enum class Outcome : std::uint8_t {
      unfinished,  // it needs another slice
      read,
      cut,        // enough for one response: the watcher's notes from `revision` on were dropped
      too_large,  // the events of `revision` alone are above the limit
    };
    Outcome outcome = Outcome::read;
    mvcc::Revision revision = {};
  };
  // Reads the previous values of the watcher's changes, if it asked for prev_kv. Each is a row read, and one revision may have a million.
  // An error is a disk error.
  base::Result<Previous> read_previous(mvcc::Store& store, Watcher& watcher, const io::Slice& slice, const ServerConfig& config);
  // All events noted for the watcher. Valid until the next call. An error is a disk error.
  base::Result<const EventBatch*> events_for(mvcc::Store& store, const Watcher& watcher);
  // The revision of the first of those events. Requires: there is one.
  mvcc::Revision first_for(const Watcher& watcher) const { return changes_[watcher.news.front()].revision; }
  // Clears the watcher's notes, because it has received the events or will get them from history.
  static void forget(Watcher& watcher);

  // Discards the changes. Returns false if it needs another slice, and nothing may be added until then. Requires: next() is null.
  bool clear(io::Slice& slice);

 private:
  struct Change {
    std::string_view key() const { return std::string_view(record).substr(key_at, key_size); }

    mvcc::RowKind kind = mvcc::RowKind::put;
    bool is_creation = false;  // the put created the key
    mvcc::Revision revision;
    std::string record;
    std::size_t key_at = 0;  // in the record
    std::size_t key_size = 0;
    std::array<std::optional<EventBatch>, 2> events;  // without and with prev_kv; encoded on first use
  };

  void note_for(Watcher& watcher);
  base::Result<const EventBatch*> encode(mvcc::Store& store, Change& change, bool with_previous);

  std::deque<Change> changes_;  // a deque, since one revision may have a million and none may move
  std::uint64_t size_ = 0;
  std::uint64_t noted_size_ = 0;
  std::size_t found_ = 0;  // how many changes have been matched against all watchers
  WatchSearch search_;     // for the next change
  base::IntrusiveList<WatchTouch> pending_watchers_;
  const Watcher* previous_of_ = nullptr;             // the watcher of the last read_previous(); may dangle
  std::size_t previous_read_ = 0;                    // how many of its changes have been read
  std::uint64_t previous_bytes_ = 0;                 // the size of their events
  std::uint64_t revision_bytes_ = 0;                 // the part of that in the last revision
  EventBatch joined_;                                // cache of the concatenated events of several changes
  absl::InlinedVector<std::uint32_t, 2> joined_of_;  // the cache's key: the changes
  bool is_joined_with_previous_ = false;             // the cache's key: whether prev_kv is included
};

}  // namespace etcd
