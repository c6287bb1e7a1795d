#include "sim/service/scenario.h"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/server/server.h"
#include "core/service/application.h"
#include "sim/addresses.h"
#include "sim/oracles/idle_stats.h"
#include "sim/plan/leader_faults.h"
#include "sim/plan/swarm.h"
#include "sim/service/client_program.h"
#include "sim/service/draw.h"
#include "sim/service/inspection.h"
#include "sim/service/oracle.h"
#include "sim/service/sizes.h"
#include "sim/service/teller.h"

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

class ServiceRun final : public Tenant, private CommittedListener {
 public:
  ServiceRun(const Plan& plan, const Workload& workload, Settings settings, std::vector<ClientState> clients, Findings& findings)
      : plan_(plan),
        workload_(workload),
        settings_(std::move(settings)),
        oracle_(plan, workload, findings),
        context_{plan, workload, oracle_, findings},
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
    context_.listener = teller_.listener();
    return std::make_unique<ClientProgram>(node, client, clients_[client], context_);
  }
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& node, std::uint32_t /*member*/, MemberHost& host,
                                                     Findings& findings) override {
    return std::make_unique<Inspection>(node, oracle_, findings, host);
  }

  CommittedListener* committed_listener() override { return this; }
  Teller* teller() override { return &teller_; }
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
      waiting.subject.operation = state.current;
      return waiting;
    }
    return std::nullopt;
  }
  void at_end(Findings& /*findings*/) override { oracle_.at_end(now()); }
  std::map<std::string, std::uint64_t> counts() const override { return oracle_.counts(); }

 private:
  base::Duration now() const { return node_->host().now().since_start(); }
  void on_committed(const base::Entry& entry) override { oracle_.on_committed(entry, now()); }

  const Plan& plan_;
  const Workload& workload_;
  const Settings settings_;
  ServiceOracle oracle_;
  ServiceTeller teller_{oracle_};
  ClientContext context_;
  std::vector<ClientState> clients_;
  const io::sim::Node* node_ = nullptr;  // any member, for the true time
};

class ServiceScenario final : public Scenario {
 public:
  explicit ServiceScenario(Workload workload) : workload_(std::move(workload)) {}

  std::string_view name() const override { return "cluster"; }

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
    plan.duration = plan.faults_until + kRecoveryFor;
    draw_last_pause(decisions, plan);
    draw_workload(workload_, decisions, {}, plan);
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
      if (*disturbance) {
        clients[line.client].disturbances.push_back(**disturbance);
        continue;
      }
      const base::Result<std::optional<Line>> parsed = parse_line(workload_, machines_of(plan), line.what);
      if (!parsed) return base::fail(parsed.error());
      if (!*parsed) return base::fail(base::Code::invalid, "`" + line.what + "` is not a line of a service's run");
      clients[line.client].lines.push_back(line);
    }
    return std::make_unique<ServiceRun>(plan, workload_, std::move(*settings), std::move(clients), findings);
  }

 private:
  const Workload workload_;
};

}  // namespace

std::vector<std::unique_ptr<Scenario>> make_scenarios(const Workload& workload) {
  std::vector<std::unique_ptr<Scenario>> scenarios;
  scenarios.push_back(std::make_unique<ServiceScenario>(workload));
  return scenarios;
}

}  // namespace sim::service
