#include "core/etcd/watch/watch_stream.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/etcd/measures.h"
#include "core/etcd/work.h"
#include "core/node/parse.h"
#include "io/work_list.h"
#include "storage/mvcc/key_range.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::WatchCreateRequest;

namespace {

constexpr std::string_view kEmptyRange = "mvcc: watcher range is empty";
constexpr std::string_view kDuplicateId = "mvcc: duplicate watch ID provided on the WatchStream";
constexpr std::uint64_t kFragmentOverheadBytes = 512U << 10U;  // what a response may exceed a request by

// When a watch is denied, etcd puts the whole gRPC status into the cancel reason (behaviour reference, Watch §4.1).
std::string go_status_text(ErrorId refused) {
  const auto& error = wire_error(refused);
  const std::string_view code = error.code == rpc::StatusCode::unauthenticated    ? "Unauthenticated"
                                : error.code == rpc::StatusCode::invalid_argument ? "InvalidArgument"
                                                                                  : "PermissionDenied";
  return "rpc error: code = " + std::string(code) + " desc = " + std::string(error.text);
}

}  // namespace

WatchStream::WatchStream(ServiceContext& context, WatchHub& hub, node::LedStreams& led, rpc::StreamCall& call, std::uint64_t number,
                         WatchStreamOwner& owner)
    : context_(context), hub_(hub), call_(&call), number_(number), owner_(owner), token_wait_(context, *this) {
  if (call.metadata("hasleader") == "true") led.add(*this);
  context_.world.observer.measures().come(measure::kWatchStreams);
}

WatchStream::~WatchStream() {
  context_.world.observer.measures().go(measure::kWatchStreams);
  for (auto& watcher : watchers_) hub_.remove(std::move(watcher.second));
}

// --- requests ---------------------------------------------------------------------------------------

void WatchStream::on_message(std::string_view message) {
  const base::Instant now = context_.world.clock.now();
  const bool has_time = std::exchange(served_at_, now) != now || !context_.loop.budget().is_spent();
  const bool must_wait = token_wait_.must_wait(*call_);
  if (requests_.empty() && has_time && !must_wait) return static_cast<void>(serve(message));
  if (requests_.empty()) call_->pause_receiving(true);
  requests_.emplace_back(message);
  if (!must_wait) want_slice();
}

void WatchStream::serve_some() {
  io::Slice slice = io::Slice::beside_others(context_.loop.budget(), context_.config.tuning.walk_step_items);
  while (!requests_.empty() && slice.take(work::kWatcherSeen)) {
    const std::string message = std::move(requests_.front());
    requests_.pop_front();
    if (!serve(message)) return;
  }
  requests_.empty() ? call_->pause_receiving(false) : want_slice();
}

bool WatchStream::serve(std::string_view message) {
  io::Measures& measures = context_.world.observer.measures();
  const base::Instant began = context_.world.clock.moment();
  if (!node::parse(request_, message)) {
    measures.add(measure::kStreamFailures, {"receive", "watch"});
    finish(ErrorId::unmarshal_failed);
    return false;
  }
  switch (request_.request_union_case()) {
    case etcdserverpb::WatchRequest::kCreateRequest: create(request_.create_request()); break;
    case etcdserverpb::WatchRequest::kCancelRequest: cancel(request_.cancel_request().watch_id()); break;
    case etcdserverpb::WatchRequest::kProgressRequest: send_progress(); break;
    case etcdserverpb::WatchRequest::REQUEST_UNION_NOT_SET: break;  // perhaps a request type of a later version
  }
  measures.add(measure::kWatchControl, context_.world.clock.moment() - began);
  return true;
}

void WatchStream::create(const WatchCreateRequest& request) {
  std::string key = request.key().empty() ? std::string(1, '\0') : request.key();
  const bool is_open = request.range_end() == mvcc::kOpenEnd;
  if (request.start_revision() < 0) return refuse(wire_error(ErrorId::compacted).text);
  if (const Refusal refused = may_watch(key, request.range_end())) return refuse(go_status_text(*refused));
  if (!request.range_end().empty() && !is_open && key >= request.range_end()) return refuse(kEmptyRange);
  if (request.watch_id() != 0 && watchers_.count(request.watch_id()) > 0) return refuse(kDuplicateId);
  const std::int64_t id = request.watch_id() != 0 ? request.watch_id() : free_id();
  WatchSink& sink = *this;
  auto watcher = std::make_unique<Watcher>(sink, id, std::move(key), request.range_end());
  for (const int filter : request.filters()) {
    if (filter == WatchCreateRequest::NOPUT) watcher->wants_puts = false;
    if (filter == WatchCreateRequest::NODELETE) watcher->wants_deletes = false;
  }
  watcher->wants_previous = request.prev_kv();
  watcher->may_fragment = request.fragment();
  watcher->wants_progress = request.progress_notify();
  watcher->start = request.start_revision();
  watcher->next = request.start_revision() == 0 ? context_.machine.store().current().next() : mvcc::revision_from(request.start_revision());
  WatchWords words;
  words.watch_id = id;
  words.is_created = true;
  send(words);
  hub_.add(*watcher);
  if (watcher->start > to_signed(context_.machine.store().current())) starts_.insert(watcher->start);
  if (watcher->wants_progress) {
    is_progress_wanted_ = true;
    if (!timer_.is_armed() && !notify_from_) arm();
  }
  watchers_.emplace(id, std::move(watcher));
}

// The range as the client named it.
Refusal WatchStream::may_watch(std::string_view key, std::string_view end) {
  const std::expected<Access, ErrorId> access = context_.callers.access_of(*call_);
  return access ? access->reads(key, end) : access.error();
}

std::int64_t WatchStream::free_id() {
  while (watchers_.count(next_id_) > 0) ++next_id_;
  return next_id_++;
}

void WatchStream::refuse(std::string_view reason) {
  WatchWords words;
  words.watch_id = kWholeStream;
  words.is_created = true;
  words.is_canceled = true;
  words.cancel_reason = reason;
  send(words);
}

void WatchStream::cancel(std::int64_t id) {
  const auto found = watchers_.find(id);
  if (found == watchers_.end()) return;
  hub_.flush();  // send its pending events first, if this turn has time for them
  remove(found);
  WatchWords words;
  words.watch_id = id;
  words.is_canceled = true;
  send(words);
}

void WatchStream::remove(std::map<std::int64_t, std::unique_ptr<Watcher>>::iterator at) {
  if (const auto start = starts_.find(at->second->start); start != starts_.end()) starts_.erase(start);
  hub_.remove(std::move(at->second));
  watchers_.erase(at);
}

// --- progress ---------------------------------------------------------------------------------------

// A progress response must follow all events up to its revision, so it waits while events are pending. Progress requests that arrive
// meanwhile share one response.
void WatchStream::send_progress() {
  is_progress_owed_ = false;
  if (watchers_.empty()) return;
  if (!hub_.flush()) {
    is_progress_owed_ = true;
    return want_slice();
  }
  if (!hub_.are_up_to_date(*this, watchers_.size(), starts_.empty() ? 0 : *starts_.rbegin())) return;
  WatchWords words;
  words.watch_id = kWholeStream;
  send(words);
}

void WatchStream::arm() {
  const base::Duration interval = context_.config.watch_progress_notify_interval;
  const auto more = static_cast<std::uint64_t>(interval.count() / 10 + 1);  // jitter, so that streams do not notify together
  const std::uint64_t drawn = io::below(context_.world.random.draw("watch-progress", {number_}), more);
  context_.world.clock.arm(timer_, context_.world.clock.now() + interval + base::Duration(static_cast<base::Duration::rep>(drawn)));
}

void WatchStream::on_timer() {
  notify_from_ = watchers_.empty() ? 0 : watchers_.begin()->first;
  is_progress_wanted_ = false;
  notify_some();
}

void WatchStream::notify_some() {
  if (!hub_.flush()) return want_slice();
  const base::Instant began = context_.world.clock.moment();
  io::Slice slice = io::Slice::beside_others(context_.loop.budget(), context_.config.tuning.walk_step_items);
  auto one = watchers_.lower_bound(*notify_from_);
  for (; one != watchers_.end() && slice.take(work::kWatcherSeen); ++one) {
    Watcher& watcher = *one->second;
    if (!watcher.wants_progress || watcher.state == Watcher::State::dead) continue;
    is_progress_wanted_ = true;
    if (std::exchange(watcher.had_events, false) || !hub_.is_up_to_date(watcher)) continue;
    WatchWords words;
    words.watch_id = watcher.id;
    send(words);
  }
  context_.world.observer.measures().add(measure::kWatchProgress, context_.world.clock.moment() - began);
  if (one != watchers_.end()) {
    notify_from_ = one->first;
    return want_slice();
  }
  notify_from_.reset();
  if (is_progress_wanted_) arm();
}

// --- long work --------------------------------------------------------------------------------------

void WatchStream::want_slice() {
  if (!node::Sliced::is_linked()) hub_.slices().add(*this);
}

void WatchStream::run_slice() {
  if (call_ == nullptr) return remove_some();
  if (notify_from_) notify_some();
  if (is_progress_owed_) send_progress();
  if (!requests_.empty() && !token_wait_.must_wait(*call_)) serve_some();
}

// --- responses --------------------------------------------------------------------------------------

// A closed stream may still have watchers, whose events are discarded.
bool WatchStream::has_room() const { return call_ == nullptr || call_->has_room(context_.config.tuning.stream_queued_bytes_max); }

void WatchStream::keep_behind(Watcher& watcher) {
  behind_.push_back(watcher);
  // A response that was cut leaves its watcher behind even on a closed stream, whose watchers are removed over several turns.
  if (call_ != nullptr) call_->want_room();
}

void WatchStream::on_room() { hub_.on_room(behind_); }

void WatchStream::send_events(const Watcher& watcher, mvcc::Revision at, const EventBatch& events) {
  ASSERT(!events.is_empty());
  if (call_ == nullptr) return;
  std::size_t fragment_bytes_max = SIZE_MAX;
  const Limits& limits = context_.config.tuning.limits;
  if (watcher.may_fragment)
    fragment_bytes_max = std::min(context_.config.max_request_bytes + kFragmentOverheadBytes, limits.watch_fragment_bytes);
  io::Budget& budget = context_.loop.budget();
  if (call_->queued_bytes() == 0) budget.pay(work::kStreamWoken);
  budget.pay(io::Work::kilobyte, events.bytes().size() / 1024);
  context_.world.observer.measures().add(measure::kWatchEvents, events.count());
  const std::string_view header = hub_.header_at(at);
  for (std::size_t first = 0; first < events.count();) {
    const std::size_t count = fitting_events(events, first, header.size(), fragment_bytes_max);
    if (count == events.count() && events.bytes().size() >= limits.watch_shared_bytes) {
      head_.assign(header).append(watcher.words);
      call_->send(head_, events.shared());
      break;
    }
    const std::string_view events_bytes = events.bytes(first, first + count);
    first += count;
    // This runs for each event and watcher, so it encodes nothing.
    first < events.count() ? call_->send({header, watcher.words, kIsFragmentWords, events_bytes})
                           : call_->send({header, watcher.words, events_bytes});
  }
}

void WatchStream::send_compacted(const Watcher& watcher, mvcc::Revision compacted) {
  WatchWords words;
  words.watch_id = watcher.id;
  words.is_canceled = true;
  words.compact_revision = to_signed(compacted);
  send(mvcc::Revision(), words);
}

void WatchStream::send(mvcc::Revision at, const WatchWords& words) {
  if (call_ == nullptr) return;
  head_.assign(hub_.header_at(at));
  append_words(head_, words);
  call_->send(head_);
}

std::optional<LaggingStream> WatchStream::lag(std::size_t watchers_max, io::Slice& slice) const {
  if (call_ == nullptr || synced_count == watchers_.size()) return std::nullopt;
  const Watcher* slowest = nullptr;
  LaggingStream lag;
  for (auto one = watchers_.begin(); one != watchers_.end() && watchers_max > 0 && slice.take(work::kWatcherSeen); ++one, --watchers_max) {
    const Watcher& watcher = *one->second;
    if (watcher.state != Watcher::State::waiting && watcher.state != Watcher::State::catching_up) continue;
    ++lag.behind;
    if (slowest == nullptr || watcher.next < slowest->next) slowest = &watcher;
  }
  if (slowest == nullptr) return std::nullopt;
  lag.client = call_->peer_text();
  lag.watchers = watchers_.size();
  lag.revisions = std::max<std::int64_t>(0, to_signed(context_.machine.store().current()) - to_signed(slowest->next) + 1);
  lag.key = slowest->key;
  return lag;
}

// --- the end ----------------------------------------------------------------------------------------

void WatchStream::on_no_leader() {
  context_.world.observer.reached(base::Mark::watch_without_leader);
  finish(ErrorId::no_leader);
}

void WatchStream::finish(ErrorId id) {
  call_->finish(to_status(id));
  end();
}

void WatchStream::end() {
  call_ = nullptr;
  requests_.clear();
  node::LedStream::unlink();
  node::Sliced::unlink();
  token_wait_.stop();
  timer_.disarm();
  // Thousands of streams may end in one turn.
  context_.loop.budget().is_spent() ? want_slice() : remove_some();
}

void WatchStream::remove_some() {
  io::Slice slice = io::Slice::beside_others(context_.loop.budget(), context_.config.tuning.walk_step_items);
  while (!watchers_.empty() && slice.take(work::kWatcherMoved)) remove(watchers_.begin());
  watchers_.empty() ? owner_.on_over(number_) : want_slice();
}

}  // namespace etcd
