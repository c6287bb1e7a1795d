// core/etcd/watch/watcher.h: one watch of one stream, as the hub (watch_hub.h) knows it.
#pragma once

#include <absl/container/inlined_vector.h>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/intrusive_list.h"
#include "core/etcd/watch/watch_events.h"
#include "storage/mvcc/key_range.h"
#include "storage/mvcc/revision.h"
#include "storage/mvcc/rows.h"

namespace etcd::inline lockstep_internal {

struct Watcher;

// Where a watcher's responses go: its stream.
class WatchSink {
 public:
  std::size_t synced_count = 0;  // of its watchers; the hub counts

  // False: the client has left too much untaken. It says WatchHub::on_room() when that has changed.
  virtual bool has_room() const = 0;
  // All events of the revisions that are in it; `at` for the header.
  virtual void send_events(const Watcher& watcher, mvcc::Revision at, const EventBatch& events) = 0;
  // There was no room; to be kept until there is.
  virtual void keep_behind(Watcher& watcher) = 0;
  // What the watcher wants next is gone. It hears nothing more.
  virtual void send_compacted(const Watcher& watcher, mvcc::Revision compacted) = 0;

 protected:
  ~WatchSink() = default;
};

// A watcher stands in several lists at a time, each with a link of its own.
class WatchPlace : public base::ListNode<WatchPlace> {};  // among the watchers of its range, in the index
class WatchTurn : public base::ListNode<WatchTurn> {};    // among all that are in its state
class WatchTouch : public base::ListNode<WatchTouch> {};  // among the watchers with undelivered events, in a PendingEvents

struct WatchRangeNode;
class CatchUp;

struct Watcher final : WatchPlace, WatchTurn, WatchTouch {
  Watcher(WatchSink& its_sink, std::int64_t its_id, std::string its_key, std::string its_end)
      : sink(its_sink), id(its_id), words(id_words(its_id)), key(std::move(its_key)), end(std::move(its_end)) {}

  mvcc::KeyRange range() const { return {key, end}; }
  bool wants(mvcc::RowKind kind) const { return kind == mvcc::RowKind::put ? wants_puts : wants_deletes; }

  // new -> waiting -> catching up -> synced      where it is goes by what it was told
  //        ^-------------'----------'            its stream has no room, or history went on without it: a snapshot was installed
  // catching up -> dead                          compaction has overtaken it
  enum class State : std::uint8_t { fresh, waiting, catching_up, synced, dead };

  WatchSink& sink;
  const std::int64_t id;
  const std::string words;        // as each of its responses says it
  const std::string key;
  const std::string end;          // as KeyRange has it
  bool wants_puts = true;
  bool wants_deletes = true;
  bool wants_previous = false;
  bool may_fragment = false;
  bool wants_progress = false;
  bool had_events = false;        // since the last look at who wants progress
  State state = State::fresh;
  std::int64_t start = 0;         // as the client named it
  mvcc::Revision next;            // the first revision of which it may not have been told everything
  WatchRangeNode* node = nullptr; // in the index
  absl::InlinedVector<std::uint32_t, 2> news;  // its undelivered events, in the PendingEvents of the hub or of its catch-up
  CatchUp* catch_up = nullptr;                 // that leads it, while it catches up
};

}  // namespace etcd
