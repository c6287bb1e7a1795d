#include "sim/service/model/replay.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>

#include "core/api/level.pb.h"
#include "core/base/hash.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "core/replica/command.h"
#include "core/service/answer.h"
#include "core/service/outcome.h"
#include "core/service/protocol.h"
#include "core/service/state/deadlines.h"
#include "lockstep/encoding.h"

namespace sim::service::inline lockstep_internal {

namespace {

using lockstep::detail::encode;

constexpr const char* kSessionTimers = "$session_timeouts";

}  // namespace

Replay::Effect Replay::apply(const base::Entry& entry) {
  if (std::exchange(entry_, entry.id).term != entry.id.term) last_stamp_.reset();
  reference_.moment.entry = entry.id.index;
  if (entry.kind != base::EntryKind::command) return {};
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  if (!record || record->bytes.empty()) return {.problem = "is not a command"};
  if (const std::optional<::service::Command> command = ::service::decode(record->bytes)) {
    if (!takes_effect(record->bytes, *command)) return std::exchange(effect_, {});
    apply_for_service(*command, record->requester.user);
    if (const auto about_crash = ::service::decode_crash_command(record->bytes)) apply_crash_command(*about_crash);
  } else {
    apply_for_node(record->bytes);
  }
  std::erase_if(begun_, [this](const WorkName& task) { return !timers_.contains(task); });
  effect_.write_count = reference_.moment.index;
  return std::exchange(effect_, {});
}

bool Replay::takes_effect(std::string_view bytes, const ::service::Command& command) {
  const std::optional<::service::LoggedOutcome> outcome = ::service::decode_outcome(bytes);
  const bool logs_outcomes = node::Level{level_} >= node::Level::release_0_7;
  logged_answer_ = outcome ? outcome->answer : std::string_view();
  builds_ = outcome ? std::set{outcome->build} : std::set{std::uint64_t{0}, command.build()};
  reference_.follow_build(outcome ? outcome->build : 0);
  effect_.write_count = reference_.moment.index;
  if (::service::is_amendment(bytes)) effect_.problem = "is an amendment, which only earlier releases append";
  if (outcome && !logs_outcomes) effect_.problem = "has an outcome below feature level 23";
  if (outcome && outcome->based_on != reference_.moment.index) effect_.problem = "has an outcome that was computed on another state";
  if (outcome || !logs_outcomes) return true;
  effect_.what = "a void command";
  return false;
}

bool Replay::has_leader_refused(const rpc::Status& why) const { return logged_answer_ == ::service::Answer::error(why).encoded(); }

void Replay::begin_history(std::uint32_t level, std::uint64_t used_index) {
  is_held_ = true;
  holds_only_outboxes_ = false;
  used_index_ = used_index;
  may_fill_disks_ = false;
  is_founded_ = false;
  is_restored_ = true;
  entry_ = {};
  level_ = level;
  lineage_ = 0;
  alarms_ = {};
}

// No run lasts until a crash expires.
bool Replay::is_refused(const std::string& handler, Role role, std::optional<std::uint64_t> request) const {
  if (!crashes_.contains(handler)) return false;
  for (const Role one : {Role::method, Role::uncalled, Role::delivery, Role::gauge}) {
    std::multiset<std::uint64_t> requests;
    for (const auto& [id, crash] : crashes_.at(handler)) {
      if (crash.role == one || crash.role == Role::unknown) requests.insert(crash.request);
    }
    if (role != one && role != Role::unknown) continue;
    const auto is_refused_write = [&](std::uint64_t crashed) {
      return has_crashed(handler, crashed) && request.value_or(crashed) == crashed;
    };
    if (one == Role::method && std::ranges::any_of(requests, is_refused_write)) return true;
    if (requests.size() < 2) continue;
    const std::uint64_t first = *requests.begin();
    if (first == 0 || requests.count(first) < requests.size() || request.value_or(first) == first) return true;
  }
  return false;
}

bool Replay::needs_space(const Execution& execution) const {
  const auto starts_task = [this](const auto& added) {
    const auto rows = reference_.tables().find(added.first);
    return added.second > 0 && added.second + (rows != reference_.tables().end() ? std::ssize(rows->second) : 0) <= 1024;
  };
  return execution.added_bytes > (std::any_of(execution.added_tasks.begin(), execution.added_tasks.end(), starts_task) ? 4096 : 0);
}

std::vector<std::string> Replay::disabled() const {
  std::vector<std::string> handlers;
  for (const auto& one : crashes_) {
    if (is_refused(one.first)) handlers.push_back(one.first);
  }
  return handlers;
}

void Replay::apply_crash_command(const ::service::CrashCommand& command) {
  using ::service::CommandKind;
  if (command.kind == CommandKind::count_crash) count_crash(command, static_cast<Role>(command.step), command.request);
  if (command.kind == CommandKind::enable) forget_crashes(std::string(command.handler));
}

void Replay::forget_crashes(const std::string& handler) {
  for (const auto& [id, crash] : crashes_[handler]) {
    for (const std::string& key : crash.rows) effect_.changes.push_back({"$crashes", key, std::nullopt});
  }
  crashes_.erase(handler);
}

void Replay::count_crash(const ::service::CrashCommand& command, Role role, std::uint64_t request) {
  const std::string handler(command.handler);
  const Crash fresh{role, request, now()};
  for (const std::uint64_t build : command.builds) {
    Crash& crash = crashes_[handler].try_emplace(command.id, fresh).first->second;
    std::string key = encode(std::tuple(handler, command.id, build));
    if (fresh.role != Role::unknown) key += encode(std::tuple(static_cast<std::uint64_t>(role), request, crash.at));
    crash.rows.insert(key);
    if (request == command.id) crash.request = request;
    effect_.changes.push_back({"$crashes", key, std::string()});
  }
}

// The crash of a write or of some work has that request as its ID.
bool Replay::has_crashed(const std::string& handler, std::uint64_t request) const {
  const auto crashes = crashes_.find(handler);
  return request != 0 && crashes != crashes_.end() && crashes->second.contains(request) && crashes->second.at(request).request == request;
}

void Replay::change_without_handler(const Changes& changes) {
  if (std::ranges::any_of(changes, [](const Change& change) { return !change.value; })) reference_.on_work_omitted();
  reference_.change(changes);
  record_effects(changes);
}

void Replay::apply_for_node(std::string_view command) {
  const auto kind = static_cast<std::uint8_t>(command.front());
  etcdserverpb::AlarmRequest alarm;
  if (kind == node::kPublishCommand) {
    effect_.what = "publish a member's name and URLs";
    is_founded_ = true;
  } else if (kind == node::kRaiseLevelCommand) {
    effect_.what = "raise the feature level";
    lockstep::FeatureLevel raised;
    if (node::parse(raised, command.substr(1))) level_ = std::max(level_, raised.level());
    const bool sets_lineage = raised.lineage().id() != 0 && raised.lineage().previous() == lineage_;
    if (sets_lineage) lineage_ = raised.lineage().id();
    if (sets_lineage && raised.resumed_at() != 0) resume(raised.resumed_at());
  } else if (kind != node::kAlarmCommand || !node::parse(alarm, command.substr(1))) {
    effect_.problem = "is not a command of a service";
  } else {
    effect_.what = alarm.action() == etcdserverpb::AlarmRequest::ACTIVATE ? "raise an alarm" : "disarm an alarm";
    alarms_.replay(command.substr(1), entry_.index);
  }
}

// No simulated clock is behind the count of writes.
void Replay::resume(std::uint64_t wall_microseconds) {
  effect_.what = "resume from a backup";
  reference_.moment.index = wall_microseconds;
  is_held_ = true;
  holds_only_outboxes_ = false;
}

void Replay::apply_for_service(const ::service::Command& command, std::string_view caller) {
  Moment& moment = reference_.moment;
  const base::Instant stamp = command.stamp.monotonic;
  if (stamp < last_stamp_.value_or(stamp)) effect_.problem = "has an earlier time than the previous entry of its leader";
  moment.now += stamp - last_stamp_.value_or(stamp);
  moment.wall_time = base::Duration(command.stamp.wall.nanoseconds);
  moment.origin = base::mix64(lineage_, static_cast<std::uint64_t>(command.stamp.wall.nanoseconds));
  last_stamp_ = stamp;
  ++moment.index;
  using Kind = ::service::CommandKind;
  const bool runs_handlers = std::ranges::contains(std::array{Kind::call, Kind::tick, Kind::set_version, Kind::retry_work}, command.kind);
  if (runs_handlers && moment.index <= used_index_) effect_.problem = "gives a handler an `at.index` that the original cluster has used";
  if (command.kind != Kind::call && has_leader_refused(::service::no_such_handler())) {
    effect_.what = "a command that the leader's build does not know";
    return;
  }
  if (command.kind != Kind::call && may_fill_disks_ && has_leader_refused(::service::status_of(node::ErrorId::no_space))) {
    effect_.what = "a command for which the disks have no space";
    return;
  }
  switch (command.kind) {
    case ::service::CommandKind::call: {
      const lockstep::detail::Method* const method = find_method(definition_, command.name);
      if (method != nullptr && method->is_write) effect_.call = {method, parse_as(*method->request, command.payload), std::string(caller)};
      if (effect_.call.request == nullptr) effect_.problem = "is not a valid write";
      else effect_.fate = call(command);
      break;
    }
    case ::service::CommandKind::tick:
      effect_.what = "tick";
      tick(command);
      break;
    case ::service::CommandKind::open_session:
      effect_.what = "open a session";
      open_session(command.session, caller, std::chrono::milliseconds(command.number));
      break;
    case ::service::CommandKind::close_session:
      effect_.what = "close a session";
      if (const auto own = sessions_.find(encode(command.session)); own != sessions_.end() && own->second.owner == caller) {
        close_session(encode(command.session));
      }
      break;
    case ::service::CommandKind::set_version:
      effect_.what = "set the service's version";
      set_version(command);
      break;
    case ::service::CommandKind::outbox_result: take_result(command); break;
    case ::service::CommandKind::skip:
    case ::service::CommandKind::retry:
    case ::service::CommandKind::confirm_error: break;
    case ::service::CommandKind::count_crash: effect_.what = "count a crash"; break;
    case ::service::CommandKind::enable: effect_.what = "forget a handler's crashes"; break;
    case ::service::CommandKind::retry_work: retry_parked(command.number); break;
    case ::service::CommandKind::discard_work: discard_parked(command.number); break;
    case ::service::CommandKind::resume_fill: resume_fill(std::string(command.name)); break;
    case ::service::CommandKind::release:
      effect_.what = "release the work that a restore has held";
      is_held_ = false;
      break;
    case ::service::CommandKind::release_timers:
      effect_.what = "release the timers and tasks that a restore has held";
      holds_only_outboxes_ = true;
      break;
    case ::service::CommandKind::ignore_tasks:
      effect_.what = "let the next version begin despite some tasks";
      std::erase_if(begun_, [&command](const WorkName& task) { return task.first == command.name; });
      break;
    case ::service::CommandKind::erase_dropped: erase_dropped(std::string(command.name)); break;
    case ::service::CommandKind::edit: edit(command, caller); break;
  }
}

void Replay::set_version(const ::service::Command& command) {
  Moment& moment = reference_.moment;
  const std::optional<std::vector<::service::NamedHook>> hooks = ::service::decode_hooks(command.payload);
  if (has_alarm(etcdserverpb::CORRUPT)) return;
  if (!store_schema(command)) return;
  if (command.number > version_) check_overtaking(static_cast<std::uint32_t>(command.number));
  for (const ::service::NamedHook& hook : hooks.value_or(std::vector<::service::NamedHook>())) {
    if (hook.version <= version_) continue;
    if (hook.version > command.number || find_hook(definition_, hook.name) == nullptr) {
      effect_.problem = "runs a handler that this version of the service lacks";
      return;
    }
    moment.version = hook.version;
    drop_tables();
    start_hook(std::string(hook.name));
    ++moment.index;
  }
  moment.version = version_ = std::max(version_, static_cast<std::uint32_t>(command.number));
  drop_tables();
  if (first_version_ == 0) first_version_ = version_;
}

void Replay::take_result(const ::service::Command& command) {
  const std::optional<::service::OutboxResult> result = ::service::decode_result(command);
  if (!result || find_outbox(definition_, command.name) == nullptr) {
    effect_.problem = "is not a valid result of an outbox";
    return;
  }
  const std::string outbox(command.name);
  const WorkName name(outbox, result->row);
  const bool is_ready = find_row(reference_.tables(), outbox, result->row) && !parked_.contains(name);
  const bool is_crashed = has_crashed(outbox, ::service::id_of({{}, outbox, result->row}));
  if (has_alarm(etcdserverpb::CORRUPT) || !is_ready || (!is_crashed && is_refused(outbox, Role::uncalled, 0))) {
    effect_.what = "an outbox's result that has no effect";
    return;
  }
  effect_.what = "an outbox's result";
  effect_.has_other_work = true;
  effect_.result = {outbox, result->row, std::string(result->response)};
  if (is_crashed) return set_parked(name, Parked{"crash", effect_.result->response});
  if (!result->may_grow) {
    const std::int64_t own_bytes = std::ssize(result->row) + std::ssize(*find_row(reference_.tables(), outbox, result->row));
    if (reference_.trial(outbox, result->row, effect_.result->response).added_bytes > own_bytes) return;
  }
  const Execution execution = reference_.take_result(outbox, result->row, effect_.result->response);
  if (!execution.has_thrown) return record_effects(execution.changes);
  set_parked(name, Parked{"error", effect_.result->response});
  count_error(name, {});
}

// Only the leader knows its room. But a write that adds nothing needs no quota, and one that only erases needs no disk space either.
void Replay::check_refusal_for_room(const ::service::Command& command) {
  if (command.payload.empty()) return;  // the log omits a large request
  const Execution execution = reference_.trial(effect_.call);
  const bool stores_much = command.key || (command.session != 0 && execution.answer.response.size() > 4096);
  const bool needs_disk =
      may_fill_disks_ && std::ranges::any_of(execution.changes, [](const Change& one) { return one.value.has_value(); });
  if (execution.added_bytes <= 0 && !stores_much && !needs_disk)
    effect_.problem = "refuses a write for lack of room, although that adds nothing";
}

Replay::Fate Replay::call(const ::service::Command& command) {
  const auto session = sessions_.find(encode(command.session));
  if (command.session != 0) {
    if (session == sessions_.end() || session->second.owner != effect_.call.caller) return Fate::without_session;
    if (command.number == session->second.sequence) return Fate::repeated;
    if (command.number < session->second.sequence) return Fate::superseded;
  }
  if (const std::optional<Fate> decided = command.key ? check_key(command) : std::nullopt) return *decided;
  if (effect_.call.method->until <= version_) return Fate::retired;
  if (has_alarm(etcdserverpb::CORRUPT)) return Fate::refused_by_alarm;
  Execution execution;
  const std::uint64_t request = ::service::request_hash(effect_.call.caller, command.payload);
  if (has_leader_refused(::service::status_of(node::ErrorId::no_space))) {
    check_refusal_for_room(command);
    return Fate::refused_by_alarm;
  }
  if (is_refused(effect_.call.method->name, Role::method, request)) {
    effect_.answer.code = execution.answer.code = static_cast<std::uint8_t>(lockstep::Code::failed_precondition);
    if (command.key) return Fate::refused_for_key;
  } else if (has_alarm(etcdserverpb::NOSPACE) && needs_space(reference_.trial(effect_.call))) {
    return Fate::refused_by_alarm;
  } else {
    execution = reference_.perform(effect_.call);
  }
  const bool waits = execution.waits_for.has_value();
  if (command.session != 0) {
    // A call that waits renews its session only in the second half of the timeout.
    Session& own = session->second;
    if (!waits || now() - own.used_at > own.timeout / 2) {
      own = {own.owner, own.timeout, entry_.index, now(), waits ? own.sequence : command.number};
    }
  }
  record_effects(execution.changes);
  if (command.key && !waits) store_key(*command.key, execution);
  effect_.answer = execution.answer;
  return waits ? Fate::waited : Fate::executed;
}

void Replay::tick(const ::service::Command& command) {
  if (command.payload == "unpark") return unpark_for_disk(command.number);
  const bool may_grow = command.name.empty();
  while (effect_.fired.size() < command.number && !timers_.empty() && !has_alarm(etcdserverpb::CORRUPT)) {
    const auto due_at = [&](const Timer& one) { return still_waits(one, may_grow) ? lockstep::Time::max() : one.deadline; };
    const auto is_earlier = [&due_at](const auto& one, const auto& other) { return due_at(one.second) < due_at(other.second); };
    const Timer timer = std::min_element(timers_.begin(), timers_.end(), is_earlier)->second;
    if (due_at(timer) > now()) break;
    effect_.fired.push_back(timer);
    ++reference_.moment.index;  // removing a timer counts as one write, and its handler as another
    if (timer.table == "$key_timer") on_key_timer();
    else if (timer.table != kSessionTimers) fire(timer, command);
    else if (const Session& session = sessions_.at(timer.key); session.used_at + session.timeout > now()) set_session_timer(timer.key);
    else close_session(timer.key);
    ++reference_.moment.index;
  }
}

void Replay::fire(const Timer& timer, const ::service::Command& tick) {
  if (dropped_.contains(timer.table) && dropped_[timer.table].erase(timer.key) > 0) return set_timer(timer.table, timer.key, std::nullopt);
  const bool fills_index = timer.table.starts_with('$');
  if (holds_work() && !fills_index) return park(timer, "held");
  if (tick.payload == "park") {
    if (!may_fill_disks_) effect_.problem = "parks a timer, although the disks have space";
    return park(timer, "disk");
  }
  if (!fills_index && !begun_.contains({timer.table, timer.key})) effect_.has_other_work = true;
  if (has_crashed(timer.table, ::service::id_of({timer.deadline, timer.table, timer.key}))) return park(timer, "crash");
  if (is_refused(timer.table, Role::uncalled, 0)) return park(timer, "disabled");
  const std::int64_t own_bytes = std::ssize(timer.key) + std::ssize(encode(timer.deadline));
  if (!tick.name.empty() && reference_.trial(timer.table, timer.key).added_bytes > own_bytes) return park(timer, "full");

  const Execution execution = reference_.fire(timer.table, timer.key);
  if (execution.waits_for) return park(timer, *execution.waits_for);
  if (begun_.contains({timer.table, timer.key})) note_begun_tasks(execution);
  if (!execution.has_thrown) return record_effects(execution.changes);
  park(timer, "error");
  count_error({timer.table, timer.key}, timer.deadline);
}

void Replay::record_effects(const Changes& changes) {
  for (const Change& change : changes) {
    lockstep::Time deadline;
    if (!find_table(definition_, change.table)->on_timer) effect_.changes.push_back(change);
    else if (change.value && lockstep::detail::decode(*change.value, deadline)) set_timer(change.table, change.key, deadline);
    else set_timer(change.table, change.key, std::nullopt);
  }
}

void Replay::set_timer(const std::string& table, const std::string& key, std::optional<lockstep::Time> deadline) {
  if (const auto old = timers_.extract({table, key})) {
    reference_.moment.failed.erase({table, key});
    const Timer& timer = old.mapped();
    if (timer.waits_for.empty()) effect_.changes.push_back({"$deadlines", encode(std::tuple(timer.deadline, table, key)), std::nullopt});
    else effect_.changes.push_back({"$parked", encode(std::tuple(table, timer.waits_for, timer.deadline, key)), std::nullopt});
  }
  effect_.changes.push_back({table, key, deadline ? std::optional(encode(*deadline)) : std::nullopt});
  if (!deadline) return;
  effect_.changes.push_back({"$deadlines", encode(std::tuple(*deadline, table, key)), std::string()});
  // No run lasts that long, and the oracle can add to it.
  constexpr lockstep::Duration kForever = std::chrono::years(100);
  timers_[{table, key}] = {table, key, entry_.index, std::clamp(*deadline, now(), now() + kForever) - now(), *deadline};
}

void Replay::open_session(std::uint64_t id, std::string_view owner, lockstep::Duration timeout) {
  while (id == 0 || sessions_.contains(encode(id))) ++id;
  sessions_[encode(id)] = {std::string(owner), timeout, entry_.index, now(), 0};
  effect_.changes.push_back({"$sessions", encode(id), std::string()});
  set_session_timer(encode(id));
}

void Replay::close_session(const std::string& key) {
  if (sessions_.erase(key) == 0) return;
  effect_.changes.push_back({"$sessions", key, std::nullopt});
  set_timer(kSessionTimers, key, std::nullopt);
}

void Replay::set_session_timer(const std::string& key) {
  const Session& session = sessions_.at(key);
  set_timer(kSessionTimers, key, session.used_at + session.timeout);
  Timer& timer = timers_.at({kSessionTimers, key});
  timer.since = session.used_by;
  timer.duration = session.timeout;
}

}  // namespace sim::service
