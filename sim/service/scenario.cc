#include "sim/service/scenario.h"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/node/server/server.h"
#include "core/service/application.h"
#include "core/service/schema.h"
#include "sim/addresses.h"
#include "sim/oracles/idle_stats.h"
#include "sim/plan/leader_faults.h"
#include "sim/plan/swarm.h"
#include "sim/service/client_program.h"
#include "sim/service/inspection.h"
#include "sim/service/oracle.h"
#include "sim/service/sizes.h"

namespace sim::service {

namespace {

constexpr base::Duration kSwarmFor = std::chrono::seconds(50);
constexpr base::Duration kRecoveryFor = std::chrono::seconds(50);

class MemberProgram final : public io::sim::Program, private node::ServerListener, private io::EndOfTurn, private io::Completion {
 public:
  MemberProgram(const io::World& world, std::unique_ptr<lockstep::Service> service, ::service::Options options, MemberHost& host)
      : loop_(world.loop), host_(host), server_(world, ::service::make_application(world, std::move(service), std::move(options)), *this) {
    server_.start();
  }
  ~MemberProgram() override { loop_.forget(*this); }

  void stop() { loop_.on_next_turn(*this); }
  std::string metrics() const { return server_.metrics(); }

 private:
  void on_end_of_turn() override { server_.stop(*this); }
  void complete(base::Status /*status*/) override { host_.on_ended(); }
  void on_ready() override { host_.on_ready(); }
  void on_failed(const base::Error& error) override { host_.on_failed(error); }

  io::Loop& loop_;
  MemberHost& host_;
  node::Server server_;
};

class ServiceRun final : public Tenant, private CommittedListener, private Teller {
 public:
  ServiceRun(const Plan& plan, const Workload& workload, const lockstep::detail::Definition& definition, Settings settings,
             std::vector<ClientState> clients, Findings& findings)
      : plan_(plan),
        workload_(workload),
        settings_(std::move(settings)),
        oracle_(plan, workload, definition, findings),
        context_{plan, workload, definition, oracle_},
        clients_(std::move(clients)) {}

  void use(Machines& machines) override { context_.machines = &machines; }

  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    node_ = &node;
    oracle_.on_member_started(member);
    ::service::Options options = settings_.options;
    node::Config& config = options.config;
    config.name = member_name(member);
    config.listen_client = {client_address(member)};
    config.advertise_client_urls = {client_url(member)};
    config.listen_peer = {peer_address(member)};
    config.initial_advertise_peer_urls = {peer_url(member)};
    config.initial_cluster.clear();
    for (std::uint32_t i = 0; i < plan_.members; ++i) config.initial_cluster.push_back({member_name(i), {peer_url(i)}});
    options.tuning.peer.further_fields = further_fields_of(plan_, member);
    std::unique_ptr<lockstep::Service> service = workload_.make_service();
    if (settings_.session_timeout) lockstep::detail::definition_of(*service).session_timeout = *settings_.session_timeout;
    return std::make_unique<MemberProgram>(node.world(), std::move(service), std::move(options), host);
  }
  bool stop_member(io::sim::Program& program) override {
    static_cast<MemberProgram&>(program).stop();
    return true;
  }
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t client) override {
    return std::make_unique<ClientProgram>(node, client, clients_[client], context_);
  }
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& node, std::uint32_t /*member*/, MemberHost& host,
                                                     Findings& findings) override {
    return std::make_unique<Inspection>(node, oracle_, findings, host);
  }

  CommittedListener* committed_listener() override { return this; }
  Teller* teller() override { return this; }
  // The first tick may come immediately.
  base::Duration election_timeout() const override {
    return settings_.options.config.election_timeout - settings_.options.config.heartbeat_interval;
  }
  std::vector<std::string> store_files(base::StoreGeneration generation) const override {
    return {"store-" + base::to_text(generation) + "/db"};
  }
  std::string store_wal_file(base::StoreGeneration generation) const override { return store_files(generation).front() + "-wal"; }
  MemberStats figures(const io::sim::Program& program) const override {
    return idle_stats(static_cast<const MemberProgram&>(program).metrics());
  }

  bool has_written_in_calm() const override { return context_.has_written_after_faults; }
  std::optional<Waiting> unanswered() const override {
    for (std::uint32_t client = 0; client < plan_.clients; ++client) {
      const ClientState& state = clients_[client];
      if (state.lines.empty() && !state.current) continue;
      Waiting waiting{"client " + std::to_string(client) + " has not received its last responses"};
      if (state.current) waiting.subject.operation = {client, state.current->number};
      return waiting;
    }
    return std::nullopt;
  }
  void at_end(Findings& /*findings*/) override { oracle_.at_end(now()); }
  std::map<std::string, std::uint64_t> counts() const override { return oracle_.counts(); }

 private:
  base::Duration now() const { return node_->host().now().since_start(); }
  void on_committed(const base::Entry& entry) override { oracle_.on_committed(entry, now()); }

  void tell(OperationListener& listener) override { context_.listener = &listener; }
  std::string message_words(std::string_view /*path*/, bool /*is_answer*/, std::string_view /*message*/) const override { return {}; }
  std::string state_words(base::LogIndex /*applied*/) const override { return {}; }
  std::optional<OperationName> asked_by(base::LogIndex /*index*/) const override { return std::nullopt; }
  std::string_view promise(std::string_view oracle) const override {
    if (oracle == ServiceOracle::kTimers) return "a timer fires, and never before its duration has passed";
    if (oracle == ServiceOracle::kWaitingCalls) return "a waiting call continues once its handler can succeed";
    if (oracle == Inspection::kName) return "a member's files hold exactly the rows that the log implies";
    return oracle == workload_.name ? workload_.promise : std::string_view();
  }

  const Plan& plan_;
  const Workload& workload_;
  const Settings settings_;
  ServiceOracle oracle_;
  ClientContext context_;
  std::vector<ClientState> clients_;
  const io::sim::Node* node_ = nullptr;  // any member, for the true time
};

// Extends the run, so that most other faults are over before the pause. Resetting its connections keeps the leader from sending the member entries while it is paused.
void draw_last_pause(io::sim::Decisions& decisions, Plan& plan) {
  constexpr base::Duration kQuietFor = std::chrono::seconds(7);
  constexpr std::uint32_t kFirstId = 9900;  // after those of the other actions
  if (plan.members < 3 || !decisions.happens("plan-last-pause", {}, 500'000)) return;
  const auto member = static_cast<std::uint32_t>(decisions.below("plan-last-paused", {}, plan.members));
  if (std::any_of(plan.broken.begin(), plan.broken.end(), [member](const Broken& broken) { return broken.member == member; })) return;
  plan.faults_until += kLastPause + kQuietFor;
  const base::Duration at = plan.faults_until - kLastPause;
  plan.actions.push_back({.id = kFirstId, .kind = ActionKind::pause, .at = at, .lasting = kLastPause, .member = member});
  plan.actions.push_back(
      {.id = kFirstId + 1, .kind = ActionKind::reset_links, .at = at, .member = member, .others = all_others(plan, member)});
  sort_by_time(plan.actions);
}

class ServiceScenario final : public Scenario {
 public:
  explicit ServiceScenario(Workload workload)
      : workload_(std::move(workload)), service_(workload_.make_service()), definition_(lockstep::detail::definition_of(*service_)) {
    ASSERT(::service::validate(*service_).has_value());
  }

  std::string_view name() const override { return workload_.name; }

  Plan draw_plan(std::uint64_t seed) const override {
    constexpr std::array<std::uint32_t, 16> kMembers = {3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 5, 5, 5, 7, 1, 2};
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = kMembers[decisions.below("plan-members", {}, kMembers.size())];
    plan.clients = 2 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, 6));
    draw_sizes(decisions, plan);
    const bool hits_leaders = is_leader_fault_run(decisions);
    plan.faults_until = hits_leaders ? kLeaderFaultsFor : kSwarmFor;
    if (hits_leaders) {
      draw_leader_faults(decisions, settings_of(plan)->options.config.election_timeout, plan);
    } else {
      draw_faults(decisions, Budget::within, plan);
      draw_damage(decisions, plan);
      draw_more_faults(decisions, plan);
    }
    draw_wiped_member(decisions, plan);
    draw_versions(decisions, plan);
    draw_last_pause(decisions, plan);
    plan.duration = plan.faults_until + kRecoveryFor;
    Draft draft(decisions, plan);
    workload_.draw(plan, draft);
    draft.sort();
    return plan;
  }

  base::Result<std::unique_ptr<Tenant>> make_tenant(const Plan& plan, Findings& findings) const override {
    base::Result<Settings> settings = settings_of(plan);
    if (!settings) return base::fail(settings.error());
    if (plan.learners > 0 || plan.spares > 0) return base::fail(base::Code::invalid, "a service's run has no learners or spare machines");
    std::vector<ClientState> clients(plan.clients);
    for (const Operation& line : plan.operations) {
      const base::Result<std::optional<Disturbance>> disturbance = parse_disturbance(line);
      if (!disturbance) return base::fail(disturbance.error());
      if (*disturbance) clients[line.client].disturbances.push_back(**disturbance);
      else if (const base::Result<Call> call = parse_call(definition_, plan.members, line.what); !call) return base::fail(call.error());
      else clients[line.client].lines.push_back(line);
    }
    return std::make_unique<ServiceRun>(plan, workload_, definition_, std::move(*settings), std::move(clients), findings);
  }

 private:
  const Workload workload_;
  const std::unique_ptr<lockstep::Service> service_;  // only for its definition
  const lockstep::detail::Definition& definition_;
};

}  // namespace

std::unique_ptr<Scenario> make_scenario(Workload workload) { return std::make_unique<ServiceScenario>(std::move(workload)); }

}  // namespace sim::service
