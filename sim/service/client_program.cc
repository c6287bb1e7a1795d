#include "sim/service/client_program.h"

#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "lockstep/encoding.h"
#include "sim/addresses.h"
#include "sim/disturbances.h"

namespace sim::service {

namespace {

constexpr std::uint32_t kFirstAddedLine = 1'000'000;  // no plan has such numbers
constexpr base::Duration kOverdueAfter = std::chrono::seconds(3);
constexpr base::Duration kRepeatDelay = std::chrono::milliseconds(50);

// Clients begin at different members.
std::vector<io::Address> endpoints_of(const Plan& plan, std::uint32_t client) {
  std::vector<io::Address> endpoints(plan.members);
  for (std::uint32_t i = 0; i < plan.members; ++i) endpoints[i] = client_address((client + i) % plan.members);
  return endpoints;
}

}  // namespace

ClientProgram::ClientProgram(io::sim::Node& node, std::uint32_t number, ClientState& state, ClientContext& context)
    : node_(node),
      number_(number),
      state_(state),
      context_(context),
      alarms_(node.world().clock),
      client_(node.world(), endpoints_of(context.plan, number)) {
  arm_disturbances(state_.disturbances, now(), context_.plan.faults_until, number_, *context_.machines, alarms_);
  wait();
}

ClientProgram::~ClientProgram() {
  state_.current.reset();
  context_.oracle.on_client_gone(number_);
}

void ClientProgram::wait() {
  const auto is_overdue = [this](const Operation& line) { return line.at < context_.plan.faults_until && line.at + kOverdueAfter < now(); };
  while (!state_.lines.empty() && is_overdue(state_.lines.front())) state_.lines.pop_front();
  if (!state_.lines.empty()) alarms_.after(state_.lines.front().at - now(), [this] { begin(); });
}

void ClientProgram::begin() {
  const Operation& line = state_.current.emplace(std::move(state_.lines.front()));
  state_.lines.pop_front();
  base::Result<Call> parsed = parse_call(context_.definition, context_.plan.members, line.what);
  ASSERT(parsed.has_value());
  call_ = std::move(*parsed);
  const lockstep::detail::Method& method = *call_.method;
  if (method.is_write && !method.may_wait && !call_.member && is_noticed_in_calm(context_.plan, now())) {
    context_.has_written_after_faults = true;
  }
  if (context_.listener != nullptr) context_.listener->on_asked({number_, line.number}, line.what);
  context_.oracle.on_called({number_, line.number}, call_, now());

  const std::string path = "/" + context_.definition.name + "/" + method.name;
  const std::string request = lockstep::detail::encode(*call_.request);
  rpc::CallOptions options;
  options.deadline = node_.world().clock.now() + call_.timeout;
  if (!call_.member) {
    return client_.call(path, request, options.deadline, [this](const rpc::Status& status, const std::string& out) { end(status, out); });
  }
  channel_ = std::make_unique<rpc::Channel>(node_.world(), client_address(*call_.member), rpc::ChannelOptions(), nullptr);
  channel_->unary(path, request, options, *this);
}

void ClientProgram::on_status(const rpc::Status& status) {
  const std::string response = std::exchange(response_, {});
  end(status, status.code == rpc::StatusCode::ok ? response : std::string());
  channel_.reset();
}

void ClientProgram::end(const rpc::Status& status, const std::string& response) {
  const Operation line = *std::exchange(state_.current, std::nullopt);
  const auto message = status.code == rpc::StatusCode::ok ? parse_as(*call_.method->response, response) : nullptr;
  const bool is_known = context_.oracle.on_ended(number_, status, response, now());
  if (context_.listener != nullptr) {
    const OperationEnd how = !is_known ? OperationEnd::unknown : message != nullptr ? OperationEnd::answered : OperationEnd::refused;
    context_.listener->on_ended({number_, line.number}, how,
                                message != nullptr ? "{" + message->ShortDebugString() + "}" : to_text(status));
  }
  if (message != nullptr && context_.workload.follow_up) {
    const std::uint64_t random = base::mix64(context_.plan.seed, base::mix64(number_, line.number));
    if (std::optional<FollowUp> next = context_.workload.follow_up(*call_.request, *message, random)) add_line(next->delay, next->line);
  }
  if (!is_known && line.at >= context_.plan.faults_until && !call_.method->may_wait && !call_.member) add_line(kRepeatDelay, line.what);
  wait();
}

void ClientProgram::add_line(base::Duration delay, std::string line) {
  state_.lines.push_front({number_, kFirstAddedLine + state_.added_count++, now() + delay, std::move(line)});
}

}  // namespace sim::service
