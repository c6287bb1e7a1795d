#include "sim/etcd/watch/watcher.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/node/parse.h"
#include "sim/etcd/text/json_text.h"
#include "sim/etcd/text/watch_text.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kWatchPath = "/etcdserverpb.Watch/Watch";
constexpr base::Duration kOpenAgainDelay = std::chrono::milliseconds(100);
constexpr base::Duration kAskEvery = std::chrono::seconds(2);
// Somebody who has to start again, or whom a stalled link keeps silent, is given up.
constexpr base::Duration kSilenceMax = std::chrono::seconds(5);

std::vector<ScheduledWatchLine> by_time(std::vector<ScheduledWatchLine> lines) {
  std::stable_sort(lines.begin(), lines.end(), [](const ScheduledWatchLine& a, const ScheduledWatchLine& b) { return a.at < b.at; });
  return lines;
}

}  // namespace

Watcher::Watcher(const io::World& world, WatcherOptions options, const std::vector<ScheduledWatchLine>& lines, KvOracle& answers,
                 WatchOracle& oracle)
    : world_(world), options_(std::move(options)), answers_(answers), oracle_(oracle),
      server_(world, {options_.servers, options_.faults_until, options_.broken, "watcher-server", "watcher-next-server"}),
      side_read_(options_.client, answers) {
  const std::vector<ScheduledWatchLine> sorted = by_time(lines);
  lines_.assign(sorted.begin(), sorted.end());
}

// --- what it does -----------------------------------------------------------------------------------

void Watcher::go_on() {
  const base::Instant now = world_.clock.now();
  oracle_.on_time(now.since_start());
  report_waits();
  if (is_calm() && !std::exchange(has_seen_calm_, true) && (is_left_waiting() || gateway_ != nullptr)) go_elsewhere();
  while (!lines_.empty() && now >= base::Instant(lines_.front().at)) {
    const ScheduledWatchLine line = std::move(lines_.front());
    lines_.pop_front();
    do_line(line);
  }
  if (stream_ && unanswered_since_ && is_reading() && now >= *unanswered_since_ + kSilenceMax) go_elsewhere();
  if (stream_ && owns_.empty() && (options_.library == Library::go || options_.library == Library::node)) close();
  if (!stream_ && !owns_.empty() && now >= open_again_at_) open();
  if (has_paused_ && is_reading()) {
    has_paused_ = false;
    if (stream_) pause_receiving(false);
    if (unanswered_since_) unanswered_since_ = now;  // the answer may lie there
  }
  if (stream_) {
    for (auto& one : owns_) {
      if (!std::exchange(one.second.is_asked_for, true)) send_create(one.second.create, one.first);
    }
    if (now >= ask_again_at_) ask_whether_anybody_is_there();
  }
  base::Instant next = now + kAskEvery;
  if (!lines_.empty()) next = std::min(next, base::Instant(lines_.front().at));
  if (!stream_ && !owns_.empty()) next = std::min(next, open_again_at_);
  if (stream_) next = std::min(next, ask_again_at_);
  if (has_paused_) next = std::min(next, reads_at_);
  if (!has_seen_calm_) next = std::min(next, base::Instant(options_.faults_until));
  world_.clock.arm(timer_, next);
}

// A member that is cut off loses its leader, and then has to end the streams that want one. Nothing else sends their clients away.
bool Watcher::is_left_waiting() const {
  return server_.is_broken() && !(stream_ && wants_leader_ && options_.cut_off.contains(server_.number()));
}

void Watcher::do_line(const ScheduledWatchLine& scheduled) {
  const WatchLine& line = scheduled.line;
  switch (line.kind) {
    case WatchLineKind::create: return create(scheduled.number, line);
    case WatchLineKind::cancel: return cancel(line.number);
    case WatchLineKind::progress: {
      if (!stream_) return;
      etcdserverpb::WatchRequest request;
      request.mutable_progress_request();
      stream_->on_progress_request();
      return send(request);
    }
    case WatchLineKind::pause:
      reads_at_ = std::max(reads_at_, world_.clock.now() + line.lasting);
      has_paused_ = true;
      if (stream_) pause_receiving(true);
      return;
    // Stock clients open a new stream on the connection that they have.
    case WatchLineKind::move: return options_.library != Library::own && scheduled.number % 2 == 0 ? close() : go_elsewhere();
  }
  ASSERT(false && "a kind outside the enumeration");
}

void Watcher::create(std::uint32_t number, const WatchLine& line) {
  Own& own = owns_[number];
  etcdserverpb::WatchCreateRequest& create = own.create;
  create.set_key(line.key);
  create.set_range_end(line.range_end);
  const std::int64_t origin = line.is_at_edge ? answers_.model().compacted() : answers_.revealed_revision();
  if (line.from) create.set_start_revision(std::max<std::int64_t>(1, origin + *line.from));
  create.set_watch_id(line.id);
  create.set_prev_kv(line.prev_kv);
  if (line.no_puts) create.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  if (line.no_deletes) create.add_filters(etcdserverpb::WatchCreateRequest::NODELETE);
  create.set_fragment(line.fragment);
  create.set_progress_notify(line.progress_notify);
  oracle_.want({options_.client, number});
  if (options_.listener != nullptr) options_.listener->on_asked({options_.client, number}, to_text(create));
}

// A smaller plan may have nothing of the kind any more.
void Watcher::cancel(std::uint32_t number) {
  const auto own = owns_.find(number);
  if (own == owns_.end() || own->second.is_unwanted) return;
  oracle_.unwant({options_.client, number});
  own->second.is_unwanted = true;
  if (own->second.id) return send_cancel(*own->second.id);
  if (!own->second.is_asked_for) forget(number, OperationEnd::answered, "cancelled before the create request was sent");
}

void Watcher::forget(std::uint32_t number, OperationEnd end, const std::string& how) {
  oracle_.unwant({options_.client, number});
  owns_.erase(number);
  if (options_.listener != nullptr) options_.listener->on_ended({options_.client, number}, end, how);
}

// --- the stream -------------------------------------------------------------------------------------

void Watcher::open() {
  ASSERT(!stream_);
  stream_.emplace(oracle_, options_.client);
  waits_.emplace(oracle_, *stream_, options_.notify_interval);
  if (!open_gateway()) {
    rpc::ChannelOptions channel = channel_options_of(options_.library);
    if (options_.window_bytes) channel.stream_window_bytes = static_cast<std::size_t>(*options_.window_bytes);
    if (channel_ != nullptr && channel_->is_closed()) {
      side_read_.give_up(*channel_);
      channel_.reset();
    }
    if (channel_ == nullptr) channel_ = std::make_unique<rpc::Channel>(world_, server_.address(), channel, nullptr);
    rpc::CallOptions call;
    call.is_packed = options_.speaks_gzip;
    // Who is not told that there is no leader waits for one, perhaps on a member that nobody else sees.
    wants_leader_ = is_calm() || io::below(world_.random.draw("watcher-wants-leader", {streams_}), 2) == 0;
    if (wants_leader_) call.metadata.emplace_back("hasleader", "true");
    channel_->open_stream(kWatchPath, call, *this);
  }
  ++streams_;
  if (has_paused_) pause_receiving(true);
  ask_again_at_ = world_.clock.now();
}

// In the calm every watcher has to be served. A POST cannot add one, and a WebSocket is not told that its member has left the group.
bool Watcher::open_gateway() {
  const std::uint64_t way = options_.speaks_json ? io::below(world_.random.draw("watcher-way", {streams_}), 3) : 0;
  if (way == 0 || (is_calm() && options_.does_group_change)) return false;
  const GatewayStream::Form form = way == 1 && !is_calm() ? GatewayStream::Form::post : GatewayStream::Form::web_socket;
  const auto spelling = static_cast<unsigned>(io::below(world_.random.draw("json-spelling", {streams_}), kJsonSpellings));
  GatewayStreamListener& listener = *this;
  gateway_ = std::make_unique<GatewayStream>(world_, server_.address(), form, spelling, listener);
  return true;
}

void Watcher::pause_receiving(bool is_paused) {
  waits_->pause_until(reads_at_.since_start());
  gateway_ != nullptr ? gateway_->pause_receiving(is_paused) : channel_->pause_receiving(*this, is_paused);
}

void Watcher::close() {
  if (channel_ != nullptr) channel_->cancel(*this);
  gateway_.reset();
  waits_.reset();
  stream_.reset();
  asked_.clear();
  numbers_.clear();
  unanswered_since_.reset();
  open_again_at_ = world_.clock.now() + kOpenAgainDelay;
  std::vector<std::uint32_t> unwanted;
  for (auto& [number, own] : owns_) {
    own.id.reset();
    own.is_asked_for = false;
    if (own.is_unwanted) unwanted.push_back(number);
  }
  for (const std::uint32_t number : unwanted) forget(number, OperationEnd::answered, "cancelled, and its stream broke");
}

void Watcher::go_elsewhere() {
  if (channel_ != nullptr) side_read_.give_up(*channel_);
  channel_.reset();
  close();
  server_.go_elsewhere();
}

void Watcher::send(const etcdserverpb::WatchRequest& request) {
  if (gateway_ == nullptr || gateway_->reaches_member()) waits_->on_request(request, world_.clock.now().since_start());
  gateway_ != nullptr ? gateway_->send(request.SerializeAsString()) : channel_->send(*this, request.SerializeAsString());
}

void Watcher::send_create(const etcdserverpb::WatchCreateRequest& create, std::optional<std::uint32_t> number) {
  etcdserverpb::WatchRequest request;
  *request.mutable_create_request() = create;
  asked_.push_back(number);
  stream_->on_create(number, create);
  send(request);
}

void Watcher::send_cancel(std::int64_t id) {
  etcdserverpb::WatchRequest request;
  request.mutable_cancel_request()->set_watch_id(id);
  stream_->on_cancel(id);
  send(request);
}

void Watcher::ask_whether_anybody_is_there() {
  const base::Instant now = world_.clock.now();
  ask_again_at_ = now + kAskEvery;
  if (options_.library != Library::own && !is_calm()) side_read_.ask(*channel_);
  if (unanswered_since_ || !is_reading()) return;
  unanswered_since_ = now;
  etcdserverpb::WatchCreateRequest nothing;
  nothing.set_key("b");
  nothing.set_range_end("a");
  send_create(nothing, std::nullopt);
}

void Watcher::on_status(const rpc::Status& status) {
  report_waits();
  // A status that is read right after a pause may be as old as that pause.
  if (options_.machines != nullptr && status.code == rpc::StatusCode::unavailable && world_.clock.now() > reads_at_ + kAskEvery) {
    options_.machines->on_waited({options_.client, server_.number(), "its watch events", {}, false, status.message});
  }
  go_elsewhere();
  go_on_soon();
}

void Watcher::on_gateway_fault(const std::string& what) { oracle_.accuse(options_.client, std::nullopt, {}, {WatchGuarantee::written, what}); }

// --- what it is told --------------------------------------------------------------------------------

void Watcher::on_message(std::string_view message) {
  etcdserverpb::WatchResponse response;
  if (!node::parse(response, message)) {
    return oracle_.accuse(options_.client, std::nullopt, {}, {WatchGuarantee::written, "a response cannot be parsed"});
  }
  report_waits();
  stream_->on_response(response);
  waits_->on_response(response, world_.clock.now().since_start());
  if (response.created()) return on_created(response);
  const std::int64_t revision = response.header().revision();
  const auto number = numbers_.find(response.watch_id());
  if (number != numbers_.end() && response.canceled()) return on_canceled(number->second, response);
  if (response.watch_id() == -1 && response.events().empty()) {
    for (const auto& one : numbers_) note(owns_.at(one.second), revision + 1);
    return;
  }
  if (number == numbers_.end() || response.fragment()) return;  // of a part it does not know how much of its last revision it holds
  const std::int64_t next = 1 + (response.events().empty() ? revision : response.events(response.events_size() - 1).kv().mod_revision());
  note(owns_.at(number->second), next);
}

// This runs before anything that can end a wait or the stream.
void Watcher::report_waits() {
  if (!waits_ || options_.machines == nullptr) return;
  for (ClientWait wait : waits_->open_waits(world_.clock.now().since_start())) {
    wait.client = options_.client;
    wait.member = server_.number();
    options_.machines->on_waited(wait);
  }
}

void Watcher::on_created(const etcdserverpb::WatchResponse& response) {
  if (asked_.empty()) return;
  server_.on_heard();
  const std::optional<std::uint32_t> number = asked_.front();
  asked_.pop_front();
  if (!number) {
    unanswered_since_.reset();
    return;
  }
  Own& own = owns_.at(*number);
  if (response.canceled()) return forget(*number, OperationEnd::refused, response.cancel_reason());
  own.id = response.watch_id();
  numbers_[*own.id] = *number;
  if (own.create.start_revision() == 0) note(own, response.header().revision() + 1);
  if (own.is_unwanted) send_cancel(*own.id);
}

void Watcher::on_canceled(std::uint32_t number, const etcdserverpb::WatchResponse& response) {
  Own& own = owns_.at(number);
  numbers_.erase(response.watch_id());
  own.id.reset();
  if (own.is_unwanted || response.compact_revision() == 0) return forget(number, OperationEnd::answered, "cancelled");
  own.create.set_start_revision(response.compact_revision());
  own.is_asked_for = false;
  // The id stays taken until it is given back. python-etcd3 gives back every id.
  if (own.create.watch_id() != 0 || options_.library == Library::python) send_cancel(response.watch_id());
  go_on_soon();
}

// From here on it is to be told when its stream breaks.
void Watcher::note(Own& own, std::int64_t next_revision) {
  own.create.set_start_revision(std::max(own.create.start_revision(), next_revision));
}

}  // namespace sim::etcd
