#include "sim/service/oracles/stream_oracle.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace sim::service::inline lockstep_internal {

StreamOracle::Id StreamOracle::on_opened(OperationName name, const Call& call, base::Duration now, SinceRefused since_refused) {
  ++counts_["streams_opened"];
  const PastState present{states_.last_index(), reference_.tables(), reference_.moment};
  streams_.emplace(++opened_count_, Stream{name, StreamCheck(reference_, call), now, present, std::move(since_refused), call});
  return opened_count_;
}

void StreamOracle::excuse_refused(base::Duration now) {
  for (auto& [id, stream] : streams_) {
    const std::optional<base::Duration> since = stream.since_refused();
    if (since && now - *since > stream.opened_at && findings_.exempt(Exemption::streams_with_memory_limit)) stream.opened_at = now - *since;
  }
}

bool StreamOracle::take_step(Stream& stream, const Event& event) {
  for (const Execution& step : stream.check.next_steps(stream.state.tables, stream.state.moment)) {
    if (step.waits_for || step.answer != event.answer || step.is_end != event.is_end) continue;
    if (event.answer.code == 0 && !event.is_end) stream.check.accept(step, stream.state.tables);
    return true;
  }
  return false;
}

// Taking the earliest state that fits leaves the most states for the later messages.
bool StreamOracle::find_step(Stream& stream, const Answer& answer, bool is_end) {
  const Event event{answer, is_end};
  const bool is_long = stream.first_call.method->is_long;
  if (is_long) stream.events.push_back(event);
  if (take_step(stream, event)) return true;

  while (states_.advance(stream.state)) {
    if (is_long) stream.check.restart(stream.first_call);
    const auto fits = [&stream](const Event& one) { return take_step(stream, one); };
    if (is_long ? std::ranges::all_of(stream.events, fits) : fits(event)) return true;
  }
  return false;
}

void StreamOracle::on_message(Id id, const std::string& message) {
  Stream& stream = streams_.at(id);
  ++counts_["stream_messages"];
  stream.reading_since.reset();
  if (stream.check.call().rejection) return reject(stream, "a message, although the authenticator rejects it");
  if (stream.check.repeats({0, message})) return reject(stream, "the same message twice");
  // This checks the handler itself.
  if (stream.check.call().method->since <= reference_.moment.version) reference_.perform(stream.check.call());
  if (find_step(stream, {0, message}, false)) return;
  const std::string what = stream.first_call.method->is_long ? "a message that no state gives together with its earlier ones"
                                                             : "a message that is old, or that does not follow its last one";
  reject(stream, what + " (" + answer_text(stream.check.call(), {0, message}) + ")");
}

void StreamOracle::on_ended(Id id, const rpc::Status& status) {
  Stream& stream = streams_.at(id);
  if (stream.check.call().method->since <= reference_.moment.version) reference_.perform(stream.check.call());
  if (find_step(stream, {static_cast<std::uint8_t>(status.code), {}}, status.code == rpc::StatusCode::ok)) return;
  reject(stream, "an end that the log does not give (" + rpc::to_text(status) + ")");
}

void StreamOracle::reject(Stream& stream, const std::string& what) {
  const Call& call = stream.check.call();
  findings_.safety(StreamCheck::kName,
                   "the stream of client " + std::to_string(stream.name.client) + " (" + call_text(call) + ") received " + what +
                       " (now the log gives " + result_text(call, reference_.trial(call)) + ")",
                   {.operation = stream.name});
}

void StreamOracle::check_gap(Id id) {
  const Stream& stream = streams_.at(id);
  if (!stream.check.call().method->cursor) return;
  StreamCheck check = stream.check;
  Tables tables = reference_.tables();
  const std::string gap = check.find_gap(definition_, tables, reference_.moment);
  if (!gap.empty()) findings_.safety(StreamCheck::kName, gap, {.operation = stream.name});
}

// Whether the member would have had something new to send in every state from that time on.
bool StreamOracle::lags(const Stream& stream, base::Duration since) {
  StreamCheck check = stream.check;
  PastState state = stream.state;
  // A live query does not run again when only the time changes.
  Tables old_rows = state.tables;
  do {
    std::vector<Execution> steps = check.next_steps(state.tables, state.moment);
    if (states_.was_obsolete(state, since)) continue;
    if (steps.empty() || std::any_of(steps.begin(), steps.end(), [&](const Execution& step) { return check.is_quiet(step); })) return false;
    if (check.call().method->cursor || !check.has_message()) continue;
    const std::vector<Execution> unchanged = check.next_steps(old_rows, state.moment);
    if (!unchanged.empty() && unchanged.front().answer == steps.front().answer) return false;
  } while (states_.advance(state));
  return true;
}

bool StreamOracle::has_starved_reader(base::Duration since) {
  return std::ranges::any_of(streams_, [&](const auto& one) {
    const Stream& stream = one.second;
    const bool is_served = !stream.check.call().rejection && stream.check.call().method->since <= stream.state.moment.version;
    return is_served && stream.reading_since && *stream.reading_since <= since && lags(stream, since);
  });
}

std::optional<StreamOracle::Lag> StreamOracle::at_end(std::optional<base::Duration> caught_up_to) {
  for (const auto& [id, stream] : streams_) {
    check_gap(id);
    if (!caught_up_to || stream.opened_at > *caught_up_to) continue;
    ++counts_["streams_open_at_the_end"];
    if (!lags(stream, *caught_up_to)) continue;
    const Call& call = stream.check.call();
    return Lag{"the stream of client " + std::to_string(stream.name.client) + " (" + call_text(call) +
                   ") has not caught up, long after the log had more for it (" + result_text(call, reference_.trial(call)) + ")",
               {.operation = stream.name}};
  }
  return std::nullopt;
}

}  // namespace sim::service
