#include "core/etcd/watch/watch_hub.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/etcd/measures.h"
#include "core/etcd/work.h"

namespace etcd::inline lockstep_internal {

WatchHub::WatchHub(ServiceContext& context) : context_(context), slices_(context.loop) { context_.machine.set_follower(this); }

WatchHub::~WatchHub() { context_.machine.set_follower(nullptr); }

// --- watcher states ---------------------------------------------------------------------------------

void WatchHub::add(Watcher& watcher) {
  ASSERT(watcher.state == Watcher::State::fresh);
  context_.loop.budget().pay(work::kWatcherMoved);
  context_.world.observer.measures().come(measure::kWatchers);
  index_.add(watcher);
  place(watcher);
}

void WatchHub::place(Watcher& watcher) {
  if (watcher.next > context_.machine.store().current()) return set_synced(watcher);
  watcher.state = Watcher::State::waiting;
  waiting_.push_back(watcher);
  gather_waiting();
}

void WatchHub::gather_waiting() {
  // Clients reconnect together after a failure, and the delay lets one scan serve them all. It also helps users of standard clients who
  // start listening only after the watcher is created. etcd does not send past events any sooner.
  const base::Duration delay = context_.config.tuning.watch_gather_delay;
  if (!waiting_.is_empty() && !timer_.is_armed()) context_.world.clock.arm(timer_, context_.world.clock.now() + delay);
}

void WatchHub::remove(std::unique_ptr<Watcher> watcher) {
  switch (watcher->state) {
    case Watcher::State::fresh:
    case Watcher::State::dead: break;
    case Watcher::State::synced: leave_synced(*watcher); break;
    case Watcher::State::waiting: watcher->WatchTurn::unlink(); break;
    case Watcher::State::catching_up: watcher->catch_up->leave(*watcher); break;
  }
  watcher->state = Watcher::State::dead;
  context_.world.observer.measures().go(measure::kWatchers);
  index_.remove(*watcher);
}

void WatchHub::on_room(base::IntrusiveList<WatchTurn>& behind) {
  waiting_.take_all(behind);
  gather_waiting();
}

bool WatchHub::is_up_to_date(const Watcher& watcher) const {
  ASSERT(entries_.empty() || is_broken_);
  const bool is_told = watcher.state == Watcher::State::synced && !is_outdated(watcher);
  return !is_broken_ && is_told && to_signed(context_.machine.store().current()) >= watcher.start;
}

bool WatchHub::are_up_to_date(const WatchSink& sink, std::size_t count, std::int64_t start) const {
  ASSERT(entries_.empty() || is_broken_);
  return !is_broken_ && outdated_.empty() && sink.synced_count == count && to_signed(context_.machine.store().current()) >= start;
}

void WatchHub::set_synced(Watcher& watcher) {
  watcher.state = Watcher::State::synced;
  context_.world.observer.measures().come(measure::kSyncedWatchers);
  synced_.push_back(watcher);
  WatchIndex::listen(watcher, Listening::to_changes);
  ++watcher.sink.synced_count;
}

void WatchHub::leave_synced(Watcher& watcher) {
  ASSERT(watcher.sink.synced_count > 0);
  --watcher.sink.synced_count;
  context_.world.observer.measures().go(measure::kSyncedWatchers);
  WatchIndex::ignore(watcher);
  PendingEvents::forget(watcher);
  watcher.WatchTurn::unlink();
}

void WatchHub::set_behind(Watcher& watcher) {
  watcher.state = Watcher::State::waiting;
  watcher.sink.keep_behind(watcher);
}

// --- changes ----------------------------------------------------------------------------------------

void WatchHub::on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) {
  if ((synced_.is_empty() && outdated_.empty()) || is_broken_) return;
  bool is_new = true;
  for (const mvcc::KeyChange& change : changes) {
    if (!index_.is_watched(change.fields.key)) continue;
    if (std::exchange(is_new, false)) entries_.emplace_back(revision, delivery_slices_);
    entries_.back().news.add(change.kind, revision, change.fields, change.record);
  }
  if (is_new) return;
  entries_bytes_ += entries_.back().news.size();
  schedule_delivery();
}

void WatchHub::schedule_delivery() {
  if (std::exchange(is_asked_, true)) return;
  context_.loop.at_end_of_turn(hook_);
}

// Lets the connections send before more is queued: their end-of-turn callbacks run after this one, which then registers itself again.
void WatchHub::on_end_of_turn() {
  is_asked_ = false;
  if (!std::exchange(is_within_turn_, false)) {
    slice_.emplace(context_.loop.budget(), context_.config.tuning.walk_step_items);
    ++delivery_slices_;
  }
  io::Measures& measures = context_.world.observer.measures();
  const std::uint64_t told_before = measures.of(measure::kWatchEvents);
  const base::Instant began = context_.world.clock.moment();
  deliver_some(*slice_, context_.config.tuning.limits.watch_told_at_once_bytes);
  if (const std::uint64_t told = measures.of(measure::kWatchEvents) - told_before; told > 0) {
    const base::Duration took = context_.world.clock.moment() - began;
    measures.add(measure::kWatchSlice, took);
    measures.add(measure::kWatchSlicePerEvent, took / static_cast<std::int64_t>(told));
  }
  if (is_too_late()) {
    context_.world.observer.reached(base::Mark::watch_left_to_history);
    leave_to_history(entries_.front().revision, context_.machine.store().current().next());
  }
  measures.set(measure::kUntoldEntries, static_cast<std::int64_t>(entries_.size()));
  if (entries_.empty() || is_broken_) return;
  is_within_turn_ = !slice_->is_over();
  if (is_within_turn_) return schedule_delivery();
  is_asked_ = true;
  context_.loop.on_next_turn(hook_);
}

// The first queued entry is the one being delivered.
bool WatchHub::is_too_late() const {
  const Limits& limits = context_.config.tuning.limits;
  return entries_.size() > 1 &&
         (entries_bytes_ > limits.watch_waiting_bytes || delivery_slices_ - entries_[1].slice > limits.watch_waiting_slices);
}

bool WatchHub::flush() {
  io::Budget& budget = context_.loop.budget();
  if (!budget.is_spent()) {
    io::Slice slice = io::Slice::of_the_rest(budget, context_.config.tuning.walk_step_items);
    deliver_some(slice, SIZE_MAX);
  }
  return entries_.empty() || is_broken_;
}

// An entry is sent to all of its watchers before the next entry is started.
void WatchHub::deliver_some(io::Slice& slice, std::size_t bytes_max) {
  std::size_t bytes = 0;
  while (!entries_.empty() && !is_broken_) {
    Entry& entry = entries_.front();
    const auto is_told = [this](const Watcher& watcher) { return is_outdated(watcher); };
    if (!entry.news.find(index_, Listening::to_changes, slice, is_told)) return;
    while (Watcher* const watcher = entry.news.next()) {
      if (bytes >= bytes_max) return context_.world.observer.reached(base::Mark::watch_told_in_parts);
      if (!slice.take(work::kWatcherTold)) return;
      if (watcher->sink.has_room()) {
        using Outcome = PendingEvents::Previous::Outcome;
        const auto previous = entry.news.read_previous(context_.machine.store(), *watcher, slice, context_.config);
        if (!previous) return on_read_failed(previous.error());
        if (previous->outcome == Outcome::unfinished) return;
        if (previous->outcome == Outcome::too_large) {  // never cut: an entry is one revision
          leave_synced(*watcher);
          on_too_large(*watcher, entry.revision);
          continue;
        }
      }
      bytes += deliver_events(entry, *watcher);
      if (is_broken_) return;
    }
    entries_bytes_ -= entry.news.size();
    entries_.pop_front();
  }
}

std::size_t WatchHub::deliver_events(Entry& entry, Watcher& watcher) {
  watcher.next = std::max(watcher.next, entry.revision);
  if (!watcher.sink.has_room()) {
    context_.world.observer.reached(base::Mark::watch_without_room);
    leave_synced(watcher);
    set_behind(watcher);
    return 0;
  }
  const base::Result<const EventBatch*> events = entry.news.events_for(context_.machine.store(), watcher);
  if (!events) {
    on_read_failed(events.error());
    return 0;
  }
  watcher.next = entry.revision.next();
  watcher.had_events = true;
  watcher.sink.send_events(watcher, entry.revision, **events);
  PendingEvents::forget(watcher);
  return (*events)->bytes().size();
}

std::string_view WatchHub::header_at(mvcc::Revision at) {
  Header header = context_.machine.header();
  header.revision = at;
  if (!header_bytes_.empty() && header == header_) return header_bytes_;
  header_ = header;
  header_bytes_.clear();
  append_header(header_bytes_, header);
  return header_bytes_;
}

void WatchHub::on_read_failed(const base::Error& error) {
  is_broken_ = true;
  context_.failure.on_read_failed(error);
}

// --- catching up ------------------------------------------------------------------------------------

void WatchHub::catch_up_waiting() {
  const auto end = catch_ups_.begin() + std::min<std::uint64_t>(kWalksMax, context_.config.tuning.limits.watch_scans);
  const auto free = std::find(catch_ups_.begin(), end, nullptr);
  if (waiting_.is_empty() || free == end) return;
  CatchUpListener& listener = *this;
  const Listening to = to_walk(static_cast<std::size_t>(free - catch_ups_.begin()));
  *free = std::make_unique<CatchUp>(context_, index_, to, slices_, listener);
  (*free)->begin(waiting_);
}

void WatchHub::on_over(CatchUp& catch_up) {
  const auto is_over = [&catch_up](const std::unique_ptr<CatchUp>& one) { return one.get() == &catch_up; };
  std::find_if(catch_ups_.begin(), catch_ups_.end(), is_over)->reset();
  catch_up_waiting();
}

void WatchHub::on_overtaken(Watcher& watcher, mvcc::Revision compacted) {
  context_.world.observer.reached(base::Mark::watch_overtaken);
  watcher.state = Watcher::State::dead;
  watcher.sink.send_compacted(watcher, compacted);
}

// Clients recover from a compaction by reading the keys again. After any other error they would request the same revision forever.
void WatchHub::on_too_large(Watcher& watcher, mvcc::Revision revision) {
  context_.world.observer.log(io::Level::warn,
                              "cancelled a watcher as compacted: one revision with prev_kv is too large; see --memory-limit",
                              {{"revision", to_signed(revision)}});
  on_overtaken(watcher, revision.next());
}

void WatchHub::on_store_replaced(mvcc::Revision old_current) {
  const auto is_running = [](const std::unique_ptr<CatchUp>& catch_up) { return catch_up != nullptr; };
  if (std::any_of(catch_ups_.begin(), catch_ups_.end(), is_running)) context_.world.observer.reached(base::Mark::watch_scan_lost_store);
  leave_to_history(old_current.next(), context_.machine.store().current().next());
}

// A watcher that is catching up continues where it is, because row IDs are equal on all members. So does one with notes of an unsent entry.
void WatchHub::leave_to_history(mvcc::Revision first, mvcc::Revision first_told) {
  if (is_broken_) return;  // on_changes() skipped changes before `first`, so nothing later may be sent
  first_told_ = first_told;
  if (synced_.is_empty() && entries_.empty()) return;
  if (!entries_.empty()) {
    first = entries_.front().revision;
    entries_.front().news.stop();
  }
  outdated_.emplace_back(first);
  outdated_.back().entries.swap(entries_);
  entries_bytes_ = 0;
  outdated_.back().watchers.take_all(synced_);
  if (!mover_.is_linked()) slices_.add(mover_);
}

// A watcher whose start revision is in the future keeps it.
void WatchHub::move_outdated() {
  io::Slice slice = io::Slice::beside_others(context_.loop.budget(), context_.config.tuning.walk_step_items);
  while (!outdated_.empty() && slice.take(work::kWatcherSeen)) {
    Outdated& oldest = outdated_.front();
    if (oldest.watchers.is_empty()) {  // all have been moved or removed
      outdated_.pop_front();
      continue;
    }
    auto& watcher = static_cast<Watcher&>(oldest.watchers.front());
    leave_synced(watcher);
    watcher.next = std::max(watcher.next, oldest.first);
    place(watcher);
  }
  if (!outdated_.empty()) slices_.add(mover_);
}

}  // namespace etcd
