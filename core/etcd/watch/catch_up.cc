#include "core/etcd/watch/catch_up.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/etcd/work.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

void CatchUp::begin(base::IntrusiveList<WatchTurn>& watchers) {
  ASSERT(joining_.is_empty());
  ASSERT(members_.is_empty());
  joining_.take_all(watchers);
  queue_.add(*this);
}

bool CatchUp::let_join(io::Slice& slice) {
  while (!joining_.is_empty()) {
    if (!slice.take(work::kWatcherSeen)) return false;
    auto& watcher = static_cast<Watcher&>(joining_.pop_front());
    ASSERT(watcher.state == Watcher::State::waiting);
    watcher.state = Watcher::State::catching_up;
    watcher.catch_up = this;
    if (members_.is_empty() || watcher.next < position_) position_ = watcher.next;
    members_.push_back(watcher);
    WatchIndex::listen(watcher, to_);
  }
  return true;
}

// The first revision that the watcher has not fully received. Collected events do not count as received.
mvcc::Revision CatchUp::wanted_by(const Watcher& watcher) const {
  return watcher.news.empty() ? std::max(watcher.next, position_) : news_.first_for(watcher);
}

void CatchUp::leave(Watcher& watcher) {
  ASSERT(watcher.catch_up == this);
  watcher.catch_up = nullptr;
  watcher.next = wanted_by(watcher);
  PendingEvents::forget(watcher);
  watcher.WatchTurn::unlink();
  WatchIndex::ignore(watcher);
}

// Part of a compacted revision may still be stored, but must not be sent. A compaction during this pass is handled by the next pass.
bool CatchUp::drop_overtaken(io::Slice& slice) {
  for (;;) {
    const mvcc::Revision compacted = context_.machine.store().compacted().value_or(mvcc::Revision());
    if (!compacted_ && compacted <= position_) return true;
    if (!compacted_) compacted_ = compacted;
    while (!members_.is_empty()) {
      if (!slice.take(work::kWatcherSeen)) return false;
      auto& watcher = static_cast<Watcher&>(members_.front());
      if (wanted_by(watcher) >= *compacted_) {
        watcher.WatchTurn::unlink();
        kept_.push_back(watcher);
      } else {
        leave(watcher);
        listener_.on_overtaken(watcher, *compacted_);
      }
    }
    if (!news_.clear(slice)) return false;  // every watcher that needed them has left
    members_.take_all(kept_);
    position_ = *compacted_;
    compacted_.reset();
  }
}

void CatchUp::run_slice() {
  io::Slice slice = io::Slice::beside_others(context_.loop.budget(), context_.config.tuning.walk_step_items);
  if (deliver_events(slice) && let_join(slice) && drop_overtaken(slice) && find_watchers(slice) && !members_.is_empty()) walk(slice);
  requeue_or_finish();
}

void CatchUp::walk(io::Slice& slice) {
  const Tuning& tuning = context_.config.tuning;
  sqlite::Backend& backend = context_.machine.backend();
  const io::Slice reading = io::Slice::beside_others(context_.loop.budget());
  if (!has_begun_) {
    const base::Result<bool> begun = scan_.begin(backend, context_.machine.store().last_row(), position_, reading);
    if (!begun) return fail(begun.error());
    if (!*begun) return;
    has_begun_ = true;
  }
  const std::uint64_t noted_before = news_.noted_size();
  std::uint64_t rows = 0;
  std::uint64_t bytes = 0;
  for (;;) {
    const auto row = scan_.peek(backend);
    if (!row) return fail(row.error());
    const mvcc::Store& store = context_.machine.store();
    const base::Status is_whole = scan_.check_no_row_lost(store.checksums(), store.compacted().value_or(mvcc::Revision()));
    if (!is_whole) return fail(is_whole.error());
    if (!row->has_value() || (*row)->main > context_.machine.store().current()) break;  // later rows may be of an unfinished entry
    const bool is_new_revision = (*row)->main > position_;
    // Count the bytes to send too, because each matching watcher gets its own copy.
    const bool is_enough =
        rows >= tuning.watch_slice_rows || std::max(bytes, news_.noted_size() - noted_before) >= tuning.watch_slice_bytes;
    const bool is_over = rows > 0 && (is_enough || reading.is_over());
    is_due_ = is_due_ || is_over;
    if (is_due_ && is_new_revision) {
      position_ = (*row)->main;
      is_telling_ = true;
      deliver_events(slice);
      return;
    }
    if (is_over) return;  // the next slice reads the rest of the revision
    ++rows;
    bytes += (*row)->record.size();
    scan_.skip();
    if ((*row)->main < position_) continue;
    position_ = (*row)->main;
    const base::Result<mvcc::Record> record = mvcc::decode((*row)->record);
    if (!record) return fail(record.error());
    if (!index_.is_watched(record->key)) continue;
    news_.add((*row)->kind, (*row)->main, *record, (*row)->record);
    if (!find_watchers(slice)) return;  // with many watchers, each gets many changes per response
  }
  position_ = context_.machine.store().current().next();
  is_telling_ = true;
  if (deliver_events(slice)) release_watchers(slice);
}

void CatchUp::requeue_or_finish() {
  if (has_failed_) return;
  const bool is_over = joining_.is_empty() && members_.is_empty() && kept_.is_empty();
  is_over ? listener_.on_over(*this) : queue_.add(*this);
}

void CatchUp::fail(const base::Error& error) {
  has_failed_ = true;
  listener_.on_read_failed(error);
}

// Releases some watchers, which are up to date. The remaining ones first receive the changes of this and later turns.
void CatchUp::release_watchers(io::Slice& slice) {
  while (!members_.is_empty() && slice.take(work::kWatcherSeen)) {
    auto& watcher = static_cast<Watcher&>(members_.front());
    leave(watcher);
    listener_.on_caught_up(watcher);
  }
}

bool CatchUp::find_watchers(io::Slice& slice) {
  return news_.find(index_, to_, slice, [](const Watcher&) { return false; });
}

// The collected revisions below position_ are complete.
bool CatchUp::deliver_events(io::Slice& slice) {
  if (!is_telling_) return true;
  const mvcc::Revision current = context_.machine.store().current();
  while (Watcher* const watcher = news_.next()) {
    if (!slice.take(work::kWatcherTold)) return false;
    if (!watcher->sink.has_room()) {
      context_.world.observer.reached(base::Mark::watch_without_room);
      leave(*watcher);
      listener_.on_no_room(*watcher);
      continue;
    }
    using Outcome = PendingEvents::Previous::Outcome;
    const auto previous = news_.read_previous(context_.machine.store(), *watcher, slice, context_.config);
    if (!previous) fail(previous.error());
    if (!previous || previous->outcome == Outcome::unfinished) return false;
    if (previous->outcome == Outcome::too_large) {
      leave(*watcher);
      listener_.on_too_large(*watcher, previous->revision);
      continue;
    }
    const base::Result<const EventBatch*> events = news_.events_for(context_.machine.store(), *watcher);
    if (!events) {
      fail(events.error());
      return false;
    }
    watcher->had_events = true;
    watcher->next = position_;
    watcher->sink.send_events(*watcher, current, **events);
    PendingEvents::forget(*watcher);
    if (previous->outcome == Outcome::cut) {
      leave(*watcher);
      watcher->next = previous->revision;
      listener_.on_no_room(*watcher);
    }
  }
  if (!news_.clear(slice)) return false;
  is_telling_ = false;
  is_due_ = false;
  return true;
}

}  // namespace etcd
