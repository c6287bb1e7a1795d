#include "sim/service/clients/client_program.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "core/service/protocol.h"
#include "io/with_network.h"
#include "lockstep/encoding.h"
#include "lockstep/sessions.pb.h"
#include "sim/addresses.h"
#include "sim/disturbances.h"
#include "sim/exemptions.h"
#include "sim/node/sizes/sizes.h"
#include "sim/service/clients/call_relay.h"
#include "sim/service/scenario/members.h"
#include "sim/service/scenario/sizes.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr base::Duration kOverdueAfter = std::chrono::seconds(3);
constexpr base::Duration kRepeatDelay = std::chrono::milliseconds(50);
// Actions may sleep and wait until this long after the faults, which leaves time for the lines that follow them.
constexpr base::Duration kWaitsUntil = std::chrono::seconds(25);

// Clients begin at different members.
std::vector<io::Address> endpoints_of(const Plan& plan, std::uint32_t client) {
  std::vector<io::Address> endpoints(machines_of(plan));
  for (std::uint32_t i = 0; i < machines_of(plan); ++i) endpoints[i] = client_address((client + i) % machines_of(plan));
  return endpoints;
}

}  // namespace

ClientProgram::ClientProgram(io::sim::Node& node, std::uint32_t number, Library library, ClientState& state, ClientContext& context)
    : node_(node),
      number_(number),
      state_(state),
      context_(context),
      alarms_(node.world().clock),
      network_(node.world().network, library),
      world_(io::with_network(node.world(), network_)),
      client_(world_, endpoints_of(context.plan, number)),
      streams_(node, world_, endpoints_of(context.plan, number), context.plan, context.oracle) {
  state_.memory.number = number;
  arm_disturbances(state_.disturbances, now(), context_.plan.faults_until, number_, *context_.machines, alarms_);
  wait_for_line();
}

ClientProgram::~ClientProgram() {
  state_.current.reset();
  context_.oracle.on_client_gone(number_, now());
}

void ClientProgram::wait_for_line() {
  streams_.on_action_end();
  state_.current.reset();
  const auto is_overdue = [this](const Operation& line) { return line.at < context_.plan.faults_until && line.at + kOverdueAfter < now(); };
  while (!state_.lines.empty() && is_overdue(state_.lines.front())) state_.lines.pop_front();
  if (!state_.lines.empty()) alarms_.after(state_.lines.front().at - now(), [this] { begin_line(); });
}

void ClientProgram::begin_line() {
  line_ = std::move(state_.lines.front());
  state_.lines.pop_front();
  state_.current = {number_, line_.number};
  Line line = **parse_line(context_.workload, machines_of(context_.plan), line_.what);
  if (!line.is_noop()) {
    run_.emplace(context_.workload, std::move(line), line_.number, state_.memory, context_.findings, context_.oracle.counts());
    return run_next_step();
  }
  run_.reset();
  call_ = line.call;
  lockstep::CloseSessionRequest request;
  request.set_id(::service::session_text(1));  // IDs are random
  send(std::string(::service::kCloseSessionPath), request.SerializeAsString(), "a write that changes nothing");
}

void ClientProgram::run_next_step() {
  const ActionRun::Step step = run_->next();
  const base::Duration time_left = context_.plan.faults_until + kWaitsUntil - now();
  if (const auto* const sleep = std::get_if<base::Duration>(&step); sleep != nullptr && *sleep < time_left) {
    return alarms_.after(*sleep, [this] { run_next_step(); });
  }
  const Call* const call = std::get_if<Call>(&step);
  if (call == nullptr || time_left <= base::Duration()) return wait_for_line();
  call_ = *call;
  call_.timeout = std::min(call_.timeout, time_left);
  if (call_.key.empty()) {
    draw_key();
  } else if (!may_send_key()) {
    run_->on_result({rpc::StatusCode::unimplemented, "lockstep: not every member has idempotency keys yet"}, {}, false);
    return alarms_.after(kRepeatDelay, [this] { run_next_step(); });
  }
  draw_local_call();
  if (run_->subject) state_.current->number = new_number();
  run_->subject = state_.current;
  const std::string action = line_.what.substr(0, line_.what.find(' '));
  const std::string text = context_.listener == nullptr ? "" : (action == call_.method->name ? "" : action + ": ") + call_text(call_);
  if (call_.method->is_stream) return read_stream(text);
  context_.oracle.on_called(*state_.current, call_, now());
  send("/" + context_.workload.definition().name + "/" + call_.method->name, lockstep::detail::encode(*call_.request), text);
}

bool ClientProgram::may_send_key() {
  const auto has_keys = [this](const auto& member) { return member.second >= context_.workload.definition().keys_since; };
  if (context_.oracle.replay().allows_keys() && std::ranges::all_of(context_.versions, has_keys)) return true;
  return !context_.findings.exempt(Exemption::keys_wait_for_upgrade);
}

// Gives some writes a key. Different callers use the same keys, and now and then a faulty client reuses its last one.
void ClientProgram::draw_key() {
  const std::uint64_t draw = base::mix64(context_.plan.seed + number_, static_cast<std::uint64_t>(now().count()));
  if (!call_.method->is_write || draw % 100 >= size_or(context_.plan, kKeysSize, 0) || !may_send_key()) return;

  Call& last = state_.last_with_key;
  if (draw / 100 % 16 == 0 && !last.key.empty() && lockstep::detail::encode(*last.request) != lockstep::detail::encode(*call_.request)) {
    call_.key = std::exchange(last.key, {});
  } else {
    const bool may_share_caller = context_.workload.definition().authenticator.has_value();
    call_.key = "$" + std::to_string(++state_.key_count) + (may_share_caller ? "-" + std::to_string(number_) : "");
    last = call_;
  }
  ::service::set_item(call_.metadata, std::string(::service::kKeyHeader), call_.key);
}

// A relay knows only its own member, so it is used while the faults last. Afterwards every call must end.
void ClientProgram::draw_local_call() {
  const std::uint64_t draw = base::mix64(base::mix64(context_.plan.seed, number_), static_cast<std::uint64_t>(now().count()));
  const base::Duration time_left = context_.plan.faults_until - now();
  if (draw % 100 >= size_or(context_.plan, kLocalCallsSize, 0) || time_left <= base::Duration() || call_.member || call_.is_stale) return;
  call_.is_local = true;
  ++context_.oracle.counts()[call_.method->is_stream ? "local_stream_reads" : "local_calls"];
  if (call_.method->is_stream) return;
  call_.member = static_cast<std::uint32_t>(draw / 100 % machines_of(context_.plan));
  call_.timeout = std::min(call_.timeout, time_left);
}

void ClientProgram::read_stream(const std::string& text) {
  if (context_.listener != nullptr) context_.listener->on_asked(*state_.current, text + ", next message");
  streams_.read(*state_.current, call_, [this](const StreamReader::Event& event, bool is_known) {
    const bool is_message = event.kind == StreamReader::Event::Kind::message;
    const bool is_ok = event.status.code == rpc::StatusCode::ok;
    if (context_.listener != nullptr) {
      const OperationEnd how = !is_known ? OperationEnd::unknown : is_ok ? OperationEnd::answered : OperationEnd::refused;
      context_.listener->on_ended(*state_.current, how, is_message ? answer_text(call_, {0, event.message}) : to_text(event.status));
    }
    if (is_ok && !is_message) run_->on_stream_end();
    else run_->on_result(event.status, event.message, is_known);
    alarms_.after({}, [this] { run_next_step(); });
  });
}

void ClientProgram::send(const std::string& path, const std::string& request, const std::string& text) {
  if (context_.listener != nullptr) context_.listener->on_asked(*state_.current, text);
  const bool must_end = line_.at >= context_.plan.faults_until && !call_.member && (!run_ || !call_.method->may_wait);
  if (must_end && (!run_ || (call_.method->is_write && !call_.rejection)) && is_noticed_in_calm(context_.plan, now()))
    context_.has_written_after_faults = true;
  rpc::CallOptions options;
  if (!must_end) options.deadline = node_.world().clock.now() + call_.timeout;
  options.metadata = call_.metadata;
  client_.set_metadata(call_.metadata);
  const auto done = [this](const rpc::Status& status, const std::string& out) { end_call(status, out); };
  // Only another member than that of the last response can be behind it.
  const auto time = static_cast<std::uint64_t>(now().count());
  if (call_.is_stale && node_.world().random.draw("stale read elsewhere", {time}) % 2 == 0) client_.leave_member();
  if (call_.is_stale) return client_.call_stale(path, request, options.deadline, done);
  if (!call_.member) return client_.call(path, request, options.deadline, done);
  if (call_.is_local) options.metadata = relay_metadata(call_.metadata, caller_name(number_));
  const io::Address address = call_.is_local ? relay_address(*call_.member) : client_address(*call_.member);
  channel_ = std::make_unique<rpc::Channel>(world_, address, rpc::ChannelOptions(), nullptr);
  channel_->unary(path, request, options, *this);
}

void ClientProgram::on_status(const rpc::Status& status) {
  const std::string response = std::exchange(response_, {});
  end_call(status, status.code == rpc::StatusCode::ok ? response : std::string());
  channel_.reset();
}

void ClientProgram::end_call(const rpc::Status& status, const std::string& response) {
  const bool is_ok = status.code == rpc::StatusCode::ok;
  const bool is_known = run_ ? context_.oracle.on_ended(number_, status, response, now()) : is_ok;
  if (context_.listener != nullptr) {
    const OperationEnd how = !is_known ? OperationEnd::unknown : is_ok ? OperationEnd::answered : OperationEnd::refused;
    context_.listener->on_ended(*state_.current, how, is_ok && run_ ? answer_text(call_, {0, response}) : to_text(status));
  }
  const bool may_succeed = !run_ || (status == ::service::session_expired() && !call_.method->may_wait);
  if (!is_known && may_succeed && line_.at >= context_.plan.faults_until && !call_.member) {
    state_.lines.push_front({number_, new_number(), now() + kRepeatDelay, line_.what});
  }
  if (!run_) return wait_for_line();
  run_->on_result(status, response, is_known);
  alarms_.after({}, [this] { run_next_step(); });
}

}  // namespace sim::service
