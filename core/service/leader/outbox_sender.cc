#include "core/service/leader/outbox_sender.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/base/utf8.h"
#include "core/node/request/quota.h"
#include "core/service/protocol.h"
#include "core/service/state/sessions.h"
#include "io/random.h"
#include "io/slice.h"
#include "io/work_list.h"
#include "lockstep/outbox.h"

namespace service::inline lockstep_internal {

namespace {

constexpr base::Duration kHeldRequestDelay = std::chrono::seconds(1);
constexpr std::size_t kFailureBytesMax = 500;
constexpr base::Duration kWarningInterval = std::chrono::seconds(10);
constexpr std::uint64_t kPiecesPerThread = 4;  // about as long as starting one, which the first attempts need

// What an attempt's thread returns: one of these bytes, and then the response or the error's text.
constexpr char kDelivered = 'r';
constexpr char kNotDelivered = 'e';

}  // namespace

void OutboxSender::on_leader(base::MemberId leader) {
  for (Attempt& attempt : attempts_) {
    if (attempt.stage == Stage::proposed) context_.replica.abandon(attempt);
    if (attempt.stage == Stage::calling) attempt.stage = Stage::overdue;
  }
  attempts_.remove_if([](const Attempt& attempt) { return attempt.stage != Stage::overdue; });
  overdue_count_ = attempts_.size();
  resting_count_ = 0;
  retries_.clear();
  newest_.clear();
  timer_.disarm();
  term_.reset();
  if (!is_stopped_ && leader == context_.machine.member()) term_ = context_.replica.status().term;
}

void OutboxSender::stop() {
  is_stopped_ = true;
  on_leader(base::MemberId::none);
  attempts_.clear();
  overdue_count_ = 0;
}

void OutboxSender::schedule_deliveries() {
  if (term_ && context_.machine.tables().size(outbox_.table) > 0 && has_slot() && (next_row() || !timer_.is_armed())) wake_at(now());
}

void OutboxSender::wake_at(base::Instant at) {
  if (!term_ || (timer_.is_armed() && armed_for_ <= at)) return;
  armed_for_ = at;
  context_.world.clock.arm(timer_, at);
}

// Each of these conditions changes with an entry, after which schedule_deliveries() is called.
bool OutboxSender::may_deliver() {
  const Machine& machine = context_.machine;
  if (context_.is_resuming()) return false;
  // Before the first entry of its term is applied, this member may lack results that are committed.
  if (term_ != machine.backend().applied_term() || machine.alarms().is_active(etcdserverpb::CORRUPT)) return false;
  if (context_.is_below_floor() || !machine.has_accepted_build() || machine.is_dropped(name())) return false;
  if (machine.work().holds_outboxes() || !machine.crashes().may_run_outside_log(name(), HandlerRole::delivery)) return false;
  return !machine.crash_tables().is_disabled(name(), HandlerRole::uncalled);  // otherwise no result could be applied
}

std::size_t OutboxSender::count_attempts(const std::function<bool(const Attempt&)>& counts) const {
  return static_cast<std::size_t>(std::count_if(attempts_.begin(), attempts_.end(), std::cref(counts)));
}

void OutboxSender::set_stage(Attempt& attempt, Stage stage) {
  if (attempt.stage == Stage::overdue) --overdue_count_;
  if (attempt.stage == Stage::resting) --resting_count_;
  attempt.stage = stage;
  if (stage == Stage::overdue) ++overdue_count_;
  if (stage == Stage::resting) ++resting_count_;
}

void OutboxSender::erase(Attempt& attempt) {
  set_stage(attempt, Stage::calling);
  attempts_.erase(attempt.position);
}

bool OutboxSender::has_slot() const {
  return attempts_.size() - overdue_count_ - resting_count_ < outbox_.options.in_flight_max &&
         overdue_count_ < context_.limits.overdue_attempts_max;
}

bool OutboxSender::has_slot_for_retry() const {
  const std::size_t retries = count_attempts([](const Attempt& one) { return one.request.attempt > 1 && one.stage != Stage::overdue; });
  return has_slot() && retries < std::max<std::size_t>(outbox_.options.in_flight_max * 3 / 4, 1);
}

// Whether the request has hung or crashed too often for another attempt now.
bool OutboxSender::must_wait(const Request& request) const {
  const auto is_own = [&](const Attempt& one) { return one.stage == Stage::overdue && one.request.row == request.row; };
  const std::size_t own = overdue_count_ > 0 ? count_attempts(is_own) : 0;
  if (own >= context_.limits.overdue_attempts_per_request_max || (own > 0 && overdue_count_ >= context_.limits.overdue_attempts_max / 2))
    return true;
  const CrashTables crashes = context_.machine.crash_tables();
  return crashes.has_crashes() && crashes.crashes_of(name()).refuses(request_hash({}, request.row));
}

std::optional<std::string> OutboxSender::next_row() const {
  return context_.machine.tables().seek(outbox_.table, newest_, lockstep::detail::Seek::after);
}

std::optional<OutboxSender::Request> OutboxSender::take_request() {
  const std::optional<std::string> row = next_row();
  prefers_retry_ = !prefers_retry_;
  const bool has_retry = !retries_.empty() && retries_.begin()->first <= now() && has_slot_for_retry();
  if (has_retry && (prefers_retry_ || !row)) return std::move(retries_.extract(retries_.begin()).mapped());
  if (!row) return std::nullopt;
  newest_ = *row;
  return Request{newest_, 1, now()};
}

void OutboxSender::on_timer() {
  advance_attempts();
  if (!may_deliver()) return;
  io::Slice slice(context_.loop.budget());
  while (has_slot()) {
    if (!slice.take(io::Work::operation)) return wake_at(now());
    std::optional<Request> request = take_request();
    if (!request) break;
    if (const base::Status started = start(std::move(*request)); !started) return context_.failure.on_read_failed(started.error());
  }
  if (!retries_.empty() && has_slot_for_retry()) wake_at(retries_.begin()->first);
}

void OutboxSender::advance_attempts() {
  resting_count_ -=
      attempts_.remove_if([this](const Attempt& attempt) { return attempt.stage == Stage::resting && attempt.until <= now(); });
  for (Attempt& attempt : attempts_) {
    if (attempt.stage == Stage::overdue || attempt.stage == Stage::proposed) continue;
    if (attempt.until > now()) wake_at(attempt.until);
    else if (attempt.stage == Stage::deferred) propose(attempt);
    else fail(attempt, Stage::overdue, "the function has not returned within " + base::duration_text(outbox_.options.timeout));
  }
}

base::Status OutboxSender::start(Request request) {
  // It has its response, and only an operator can run its handler again.
  if (find_parked(context_.machine.schema(), context_.machine.tables(), {{}, name(), request.row})) return {};
  const base::Result<std::optional<std::string_view>> value = context_.machine.row(outbox_.table, request.row);
  if (!value) return base::fail(value.error());
  // An overdue attempt may have completed the request meanwhile.
  std::optional<lockstep::detail::OutboxRow> row = *value ? lockstep::detail::decode_outbox_row(**value) : std::nullopt;
  if (!row) return {};
  if (must_wait(request)) {
    warn("an outbox request waits, because its earlier attempts have crashed or have not returned",
         {{"outbox", name()}, {"key", row->key}});
    note_trouble(request, "its earlier attempts have crashed or have not returned");
    retries_.insert({now() + kHeldRequestDelay, std::move(request)});
    return {};
  }

  RunningHandler which{.kind = "delivery", .name = name(), .may_block = true};
  which.record = context_.machine.own_crashes().record_for(name(), HandlerRole::delivery, request_hash({}, request.row));
  HandlerWatch* const note = context_.machine.handlers().watch().get();
  const bool is_suspect = context_.world.random.replay_hook().verdict(note != nullptr && note->is_suspect(*which.record));
  if (is_suspect && now() < context_.suspect_runs_until) {
    retries_.insert({now() + context_.config.heartbeat_interval, std::move(request)});
    return {};
  }

  context_.loop.budget().pay(io::Work::piece_parsed, kPiecesPerThread);
  context_.loop.budget().pay(io::Work::kilobyte, row->request.size() / 1024);
  Attempt& attempt = attempts_.emplace_back(*this, std::move(request));
  attempt.position = std::prev(attempts_.end());
  attempt.key = row->key;
  attempt.until = now() + outbox_.options.timeout;
  attempt.is_suspect = is_suspect;
  if (is_suspect) context_.suspect_runs_until = attempt.until;

  // The thread may outlive this member, so it shares the ownership of the service, which holds the function.
  auto deliver = [service = context_.machine.schema().service(), &outbox = outbox_, bytes = std::move(row->request),
                  delivery = lockstep::Delivery{attempt.key, attempt.request.attempt}, watch = context_.machine.handlers().watch(), which] {
    const WatchedHandler watched(watch.get(), which);
    const lockstep::Result<std::string> response = lockstep::detail::run_outside_handlers([&] { return outbox.deliver(bytes, delivery); });
    return response ? kDelivered + *response : kNotDelivered + response.error().message.substr(0, kFailureBytesMax);
  };
  attempt.call = context_.world.workers.call(std::move(deliver), attempt);
  if (attempt.call == nullptr) fail(attempt, Stage::resting, "the system has no thread to give; lower the outbox's in_flight_max");
  wake_at(attempt.until);
  return {};
}

void OutboxSender::on_returned(Attempt& attempt, std::string_view result) {
  ASSERT(attempt.stage == Stage::calling || attempt.stage == Stage::overdue);
  attempt.call.reset();
  if (attempt.is_suspect && attempt.until == context_.suspect_runs_until) context_.suspect_runs_until = {};
  const std::string_view text = result.substr(1);
  const bool is_delivered = result.front() == kDelivered;
  const bool fits = text.size() <= context_.config.max_request_bytes;
  if (is_delivered && fits && term_) {
    if (attempt.stage == Stage::calling) ++response_count_;  // a timeout has counted as a failure
    attempt.response = text;
    return propose(attempt);
  }
  if (attempt.stage == Stage::overdue) return remove(attempt);
  fail(attempt, Stage::resting, is_delivered ? "the response is larger than --max-request-bytes" : base::to_valid_utf8(text));
}

void OutboxSender::fail(Attempt& attempt, Stage next, std::string_view why) {
  const lockstep::OutboxOptions& options = outbox_.options;
  ++failure_count_;
  note_trouble(attempt.request, why);
  warn("an outbox request was not delivered, and will be tried again",
       {{"outbox", name()}, {"key", attempt.key}, {"attempt", std::int64_t{attempt.request.attempt}}, {"error", why}});
  base::Duration backoff = options.backoff_min;
  for (std::uint32_t i = 1; i < attempt.request.attempt && backoff < options.backoff_max; ++i) backoff *= 2;
  backoff = std::min(backoff, options.backoff_max);
  // Requests that have failed together should not return together.
  const std::uint64_t draw = context_.world.random.draw("outbox backoff", {outbox_.table, failure_count_});
  backoff -= base::Duration(io::below(draw, static_cast<std::uint64_t>(backoff.count()) / 4 + 1));
  retries_.emplace(now() + std::max(backoff, options.backoff_min),
                   Request{attempt.request.row, attempt.request.attempt + 1, attempt.request.since});
  set_stage(attempt, next);
  const bool is_retry = attempt.request.attempt > 1;
  attempt.until = now() + (is_retry ? std::min(options.backoff_min, context_.config.heartbeat_interval) : base::Duration());
  wake_at(now());
}

void OutboxSender::propose(Attempt& attempt) {
  set_stage(attempt, Stage::proposed);
  const bool is_paused = context_.machine.alarms().is_active(etcdserverpb::CORRUPT) ||
                         context_.machine.crash_tables().is_disabled(name(), HandlerRole::uncalled);
  const bool may_grow = context_.allows(Growth::reserve, attempt.lacks_space ? attempt.response.size() : 0);
  // An operator may have disarmed the alarm without making space. A full disk has none.
  if (attempt.lacks_space && !context_.quota->has_room_for(1)) context_.quota->begin_alarm();
  const bool lacks_index = attempt.lacks_index && !context_.machine.state().incomplete_fills().empty();
  if (is_paused || lacks_index || (attempt.lacks_space && !may_grow)) return defer(attempt);
  const std::string command = encode_result(name(), {attempt.request.row, attempt.response, may_grow}, context_.machine.build());
  if (!context_.replica.propose(command, {}, 0, attempt)) defer(attempt);
}

void OutboxSender::on_applied(Attempt& attempt, const Answer& answer) {
  if (answer.is(Answer::Kind::response)) return remove(attempt);
  attempt.lacks_index = answer.is(Answer::Kind::wait);
  attempt.lacks_space = answer.is_error(status_of(node::ErrorId::no_space));
  if (attempt.lacks_space) warn("an outbox's result waits, because the store is full", {{"outbox", name()}, {"key", attempt.key}});
  defer(attempt);
}

void OutboxSender::defer(Attempt& attempt) {
  set_stage(attempt, Stage::deferred);
  note_trouble(attempt.request, "its result cannot be applied yet");
  attempt.until = now() + context_.config.heartbeat_interval;
  wake_at(attempt.until);
}

void OutboxSender::remove(Attempt& attempt) {
  erase(attempt);
  wake_at(now());
}

void OutboxSender::warn(std::string_view message, std::initializer_list<io::LogField> fields) {
  if (warned_at_ && now() < *warned_at_ + kWarningInterval) return;
  warned_at_ = now();
  context_.world.observer.log(io::Level::warn, message, fields);
}

void OutboxSender::note_trouble(const Request& request, std::string_view error) {
  last_error_ = error;
  if (now() - request.since >= std::chrono::minutes(1)) lasting_row_ = request.row;
}

OutboxSender::Trouble OutboxSender::trouble() const {
  const Tables& tables = context_.machine.tables();
  const std::size_t size = tables.size(outbox_.table);
  if (!term_ || size == 0 || context_.machine.is_dropped(name())) return {};
  if (overdue_count_ >= context_.limits.overdue_attempts_max) {
    return {size, "too many calls of its function have not returned", true};
  }
  const auto is_late = [](const Attempt& one) {
    return one.stage == Stage::deferred || (one.stage == Stage::calling && one.request.attempt > 1);
  };
  return {std::min(size, retries_.size() + count_attempts(is_late)), last_error_, tables.contains(outbox_.table, lasting_row_)};
}

void OutboxSender::add_metrics(node::MetricsText& text) const {
  constexpr std::string_view kName = "lockstep_service_outbox_attempts_total";
  constexpr std::string_view kHelp = "Calls of an outbox's delivery function on this member, by their result.";
  text.counter(kName, kHelp, response_count_, {{"outbox", name()}, {"result", "response"}});
  text.counter(kName, kHelp, failure_count_, {{"outbox", name()}, {"result", "failure"}});
  const auto is_running = [](const Attempt& attempt) { return attempt.call != nullptr; };
  text.gauge("lockstep_service_outbox_calls", "Running calls of an outbox's delivery function, including those that have timed out.",
             std::count_if(attempts_.begin(), attempts_.end(), is_running), {{"outbox", name()}});
}

}  // namespace service
