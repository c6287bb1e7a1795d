#include "sim/service/replay.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "core/node/command.h"
#include "core/replica/command.h"
#include "lockstep/encoding.h"
#include "sim/service/call.h"

namespace sim::service {

namespace {

constexpr const char* kSessionTimers = "$session_timeouts";

Replay::Effect impossible(std::string problem) { return {.problem = std::move(problem)}; }

}  // namespace

Replay::Effect Replay::apply(const base::Entry& entry) {
  if (std::exchange(entry_, entry.id).term != entry.id.term) last_stamp_.reset();
  if (entry.kind != base::EntryKind::command) return {};
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  if (!record || record->bytes.empty()) return impossible("is not a command");
  const auto kind = static_cast<std::uint8_t>(record->bytes.front());
  if (kind == node::kPublishCommand || kind == node::kRaiseLevelCommand) return {};
  if (kind == node::kAlarmCommand) return impossible("raises an alarm, although the run has no quota and the members' states are equal");
  const std::optional<::service::Command> command = ::service::decode(record->bytes);
  if (!command) return impossible("is not a command of a service");

  const base::Instant stamp = command->stamp.monotonic;
  if (stamp < last_stamp_.value_or(stamp)) return impossible("has an earlier time than the previous entry of its leader");
  now_ += stamp - last_stamp_.value_or(stamp);
  last_stamp_ = stamp;

  Effect effect;
  switch (command->kind) {
    case ::service::CommandKind::call: effect = call(*command); break;
    case ::service::CommandKind::tick: effect.fired = tick(command->number); break;
    case ::service::CommandKind::open_session: open_session(command->session, std::chrono::milliseconds(command->number)); break;
    case ::service::CommandKind::close_session:
      sessions_.erase(lockstep::detail::encode(command->session));
      cancel_timer(kSessionTimers, lockstep::detail::encode(command->session));
      break;
    case ::service::CommandKind::set_version: break;
  }
  ++write_count_;
  return effect;
}

Replay::Effect Replay::call(const ::service::Command& command) {
  const lockstep::detail::Method* const method = find_method(definition_, command.name);
  const auto request = method != nullptr && method->is_write ? parse_as(*method->request, command.payload) : nullptr;
  if (request == nullptr) return impossible("is not a valid write");
  const auto effect = [&](Fate fate) { return Effect{fate, method, std::string(command.payload)}; };
  const auto session = sessions_.find(lockstep::detail::encode(command.session));
  if (command.session != 0) {
    if (session == sessions_.end()) return effect(Fate::without_session);
    if (command.number == session->second.sequence) return effect(Fate::repeated);
    if (command.number < session->second.sequence) return effect(Fate::superseded);
  }
  const bool waits = model_->waits(*request);
  if (command.session != 0) {
    // A call that waits renews its session only in the second half of the timeout.
    Session& own = session->second;
    if (!waits || now_ - own.used_at > own.timeout / 2) own = {own.timeout, entry_.index, now_, waits ? own.sequence : command.number};
  }
  if (waits) return effect(Fate::waited);
  Effect executed = effect(Fate::executed);
  executed.answer = model_->write(*this, *request);
  return executed;
}

std::vector<Replay::Timer> Replay::tick(std::uint64_t count_max) {
  std::vector<Timer> fired;
  while (fired.size() < count_max && !timers_.empty()) {
    const auto is_earlier = [](const auto& one, const auto& other) { return one.second.deadline < other.second.deadline; };
    const auto first = std::min_element(timers_.begin(), timers_.end(), is_earlier);
    if (first->second.deadline > now_) break;
    const Timer& timer = fired.emplace_back(std::move(timers_.extract(first).mapped()));
    ++write_count_;  // removing a timer counts as one write, and its handler as another
    if (timer.table != kSessionTimers) model_->on_timer(*this, timer.table, timer.key);
    else if (const Session& session = sessions_.at(timer.key); session.used_at + session.timeout > now_) set_session_timer(timer.key);
    else sessions_.erase(timer.key);
    ++write_count_;
  }
  return fired;
}

void Replay::set_timer(std::string table, std::string key, lockstep::Duration after) {
  Timer& timer = timers_[{table, key}];
  timer = {std::move(table), std::move(key), entry_.index, after, now_ + after};
}

void Replay::open_session(std::uint64_t id, lockstep::Duration timeout) {
  while (id == 0 || sessions_.contains(lockstep::detail::encode(id))) ++id;
  sessions_[lockstep::detail::encode(id)] = {timeout, entry_.index, now_, 0};
  set_session_timer(lockstep::detail::encode(id));
}

void Replay::set_session_timer(const std::string& key) {
  const Session& session = sessions_.at(key);
  timers_[{kSessionTimers, key}] = {kSessionTimers, key, session.used_by, session.timeout, session.used_at + session.timeout};
}

Rows Replay::rows() const {
  Rows rows;
  model_->add_rows(rows);
  for (const auto& [name, timer] : timers_) {
    rows.add(timer.table, timer.key, timer.deadline);
    rows.add("$deadlines", std::tuple(timer.deadline, timer.table, timer.key), std::string());
  }
  for (const auto& session : sessions_) rows.add("$sessions", session.first, std::string());
  return rows;
}

}  // namespace sim::service
