#include "core/etcd/watch/pending_events.h"

#include <utility>

#include "core/base/assert.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/watch/previous_value.h"
#include "core/etcd/work.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

void PendingEvents::add(mvcc::RowKind kind, mvcc::Revision revision, const mvcc::Record& fields, std::string_view record) {
  Change& change = changes_.emplace_back();
  change.kind = kind;
  change.is_creation = is_creation(fields, revision);
  change.revision = revision;
  change.record = record;
  change.key_at = static_cast<std::size_t>(fields.key.data() - record.data());
  change.key_size = fields.key.size();
  ASSERT(change.key() == fields.key);
  size_ += record.size();
}

void PendingEvents::note_for(Watcher& watcher) {
  if (watcher.news.empty()) pending_watchers_.push_back(watcher);
  watcher.news.push_back(static_cast<std::uint32_t>(found_));
  noted_size_ += changes_[found_].record.size();
}

void PendingEvents::forget(Watcher& watcher) {
  watcher.news = {};
  watcher.WatchTouch::unlink();
}

base::Result<PendingEvents::Previous> PendingEvents::read_previous(mvcc::Store& store, Watcher& watcher, const io::Slice& slice,
                                                                   const ServerConfig& config) {
  Previous previous;
  if (!watcher.wants_previous) return previous;
  if (std::exchange(previous_of_, &watcher) != &watcher) previous_read_ = previous_bytes_ = revision_bytes_ = 0;
  bool has_read = false;
  for (; previous_read_ < watcher.news.size(); ++previous_read_) {
    Change& change = changes_[watcher.news[previous_read_]];
    if (previous_read_ > 0 && change.revision != changes_[watcher.news[previous_read_ - 1]].revision) {
      revision_bytes_ = 0;
      if (previous_bytes_ >= config.tuning.limits.watch_response_bytes) {
        watcher.news.resize(previous_read_);
        previous = {Previous::Outcome::cut, change.revision};
        break;
      }
    }
    if (!change.events[1] && std::exchange(has_read, true) && slice.is_over()) return Previous{Previous::Outcome::unfinished};
    const base::Result<const EventBatch*> event = encode(store, change, true);
    if (!event) return base::fail(event.error());
    previous_bytes_ += (*event)->bytes().size();
    revision_bytes_ += (*event)->bytes().size();
    if (revision_bytes_ > read_response_bytes_max(config)) {
      previous = {Previous::Outcome::too_large, change.revision};
      break;
    }
  }
  previous_of_ = nullptr;
  return previous;
}

base::Result<const EventBatch*> PendingEvents::events_for(mvcc::Store& store, const Watcher& watcher) {
  ASSERT(!watcher.news.empty());
  const bool with_previous = watcher.wants_previous;
  if (watcher.news.size() == 1) return encode(store, changes_[watcher.news.front()], with_previous);
  if (joined_of_ == watcher.news && is_joined_with_previous_ == with_previous) return &joined_;
  joined_of_.clear();
  joined_.clear();
  for (const std::uint32_t at : watcher.news) {
    Change& change = changes_[at];
    if (!with_previous) {  // encoding costs no more than copying
      joined_.append(change.kind, change.record, change.revision, {});
      continue;
    }
    base::Result<const EventBatch*> event = encode(store, change, true);
    if (!event) return event;
    joined_.append(**event);
  }
  joined_of_ = watcher.news;
  is_joined_with_previous_ = with_previous;
  return &joined_;
}

base::Result<const EventBatch*> PendingEvents::encode(mvcc::Store& store, Change& change, bool with_previous) {
  std::optional<EventBatch>& event = change.events[with_previous ? 1 : 0];
  if (event) return &*event;
  const base::Result<std::string> previous =
      with_previous ? value_before(store, change.key(), change.revision, change.is_creation) : base::Result<std::string>(std::string());
  if (!previous) return base::fail(previous.error());
  store.budget().pay(io::Work::kilobyte, previous->size() / 1024);
  event.emplace();
  event->append(change.kind, change.record, change.revision, *previous);
  return &*event;
}

bool PendingEvents::clear(io::Slice& slice) {
  ASSERT(pending_watchers_.is_empty());
  stop();
  while (!changes_.empty()) {
    if (!slice.take(work::kWatcherSeen)) return false;
    changes_.pop_back();
  }
  size_ = 0;
  noted_size_ = 0;
  found_ = 0;
  previous_of_ = nullptr;
  joined_of_.clear();
  joined_.clear();
  return true;
}

}  // namespace etcd
