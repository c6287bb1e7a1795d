#include "sim/node/checks/round.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "core/api/cluster.pb.h"
#include "sim/node/client/outcome.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kLine = "round";
constexpr base::Duration kNextTry = std::chrono::milliseconds(300);

}  // namespace

RoundClient::RoundClient(const io::World& world, ClientSetting setting, base::Duration faults_until,
                         const std::vector<RoundRequest>& requests, RoundProgress& progress)
    : world_(world), setting_(std::move(setting)), faults_until_(faults_until), requests_(requests), progress_(progress) {}

void RoundClient::on_timer() {
  while (setting_.broken.count(server_) > 0) ++server_;
  if (server_ >= setting_.servers.size()) {
    progress_.is_finished = true;
    return;
  }
  if (question_ == 0 && !is_repeated_) {
    caller_ = std::make_unique<Caller>(
        world_, ServerChoiceOptions{{setting_.servers[server_]}, faults_until_, {}, "round-server", "round-next-server"},
        setting_.request_timeout, setting_.waits(server_));
  }
  const RoundRequest& question = requests_[question_];
  progress_.waits_for = member_name(server_) + " to respond to " + std::string(question.path);
  if (setting_.listener != nullptr)
    setting_.listener->on_asked({setting_.client, 0}, member_name(server_) + ": " + std::string(question.path));
  const Caller::Then then = [this](const rpc::Status& status, std::string_view) { on_call_ended(status); };
  question.is_stream ? caller_->ask_stream(question.path, question.bytes, then) : caller_->ask(question.path, question.bytes, then);
}

void RoundClient::on_call_ended(const rpc::Status& status) {
  // A rejection because of an alarm or missing permission counts as a response.
  const bool is_answered = status.code == rpc::StatusCode::ok || !is_no_answer(status);
  if (setting_.listener != nullptr) {
    setting_.listener->on_ended({setting_.client, 0}, is_answered ? OperationEnd::answered : OperationEnd::unknown, rpc::to_text(status));
  }
  is_repeated_ = !is_answered;
  if (is_repeated_) return world_.clock.arm(timer_, world_.clock.now() + kNextTry);
  ++progress_.answers;
  if (++question_ == requests_.size()) {
    question_ = 0;
    ++server_;
  }
  world_.clock.arm(timer_, world_.clock.now());
}

RoundClients::RoundClients(const Plan& plan, std::vector<RoundRequest> requests) : plan_(plan), requests_(std::move(requests)) {
  etcdserverpb::MemberListRequest list;
  list.set_linearizable(true);
  requests_.push_back({"/etcdserverpb.Cluster/MemberList", list.SerializeAsString()});
  requests_.push_back({"/etcdserverpb.Maintenance/Status", {}});
}

base::Result<bool> RoundClients::take(const Operation& line) {
  if (line.what != kLine) return false;
  if (plan_.spares > 0)
    return base::fail(base::Code::invalid, "`round` queries every member, so it cannot be used in a plan that changes the membership");
  client_ = line.client;
  return true;
}

std::unique_ptr<io::sim::Program> RoundClients::start(io::sim::Node& node, ClientSetting setting) {
  return std::make_unique<ClientProgram<RoundClient>>(node, std::move(setting), plan_.faults_until, requests_, progress_);
}

std::optional<SystemUnderTest::Waiting> RoundClients::unanswered() const {
  if (!client_ || progress_.is_finished) return std::nullopt;
  return SystemUnderTest::Waiting{"client " + std::to_string(*client_) + " still waits for " + progress_.waits_for,
                                  Subject{OperationName{*client_, 0}, {}, {}, {}}};
}

void RoundClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (client_) counts["round_answers"] = progress_.answers;
}

void draw_round(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kHalfOfThem = 500'000;
  const bool spoils =
      std::any_of(plan.actions.begin(), plan.actions.end(), [](const Action& action) { return spoils_a_disk(action.kind); });
  if (spoils || (!plan.is_focused && !decisions.happens("plan-round", {}, kHalfOfThem))) return;
  plan.operations.push_back({plan.clients, 0, plan.faults_until, std::string(kLine)});
  ++plan.clients;
}

}  // namespace sim
