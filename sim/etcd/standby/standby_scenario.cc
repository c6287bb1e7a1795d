#include "sim/etcd/standby/standby_scenario.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/etcd/server/server.h"
#include "core/etcd/state/apply_standby.h"
#include "core/node/level_list.h"
#include "core/node/server/application.h"
#include "io/sim/tls.h"
#include "io/tls/secure_network.h"
#include "sim/addresses.h"
#include "sim/etcd/history/serializability.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/standby/cutover.h"
#include "sim/node/scenario/node_run.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/swarm.h"

namespace sim::etcd {
namespace {

// The plan's own sizes.
constexpr const char* kSourcesSize = "standby_sources";
constexpr const char* kCutoverSize = "standby_cutover";  // a CutoverKind
constexpr const char* kStepItemsSize = "standby_step_items";
constexpr const char* kBufferedSize = "standby_buffered_bytes";

constexpr std::uint16_t kSecureClientPort = 2378;

// The client protocol has no checksums of its own. So the link between the clusters uses TLS if the network corrupts messages.
bool has_secure_link(const Plan& plan) { return members_speak_tls(plan) || plan.rates.contains("peer.corrupt"); }

// The Raft oracles can follow only one log, so the events go to the standby's oracle instead.
class CutoverMember final : public io::sim::Program, io::Observer, io::EndOfTurn, io::Completion, node::ServerListener {
 public:
  CutoverMember(const io::World& machine, const ::etcd::ServerConfig& config, MemberHost& host, Cutover& cutover)
      : observer_(machine.observer),
        network_(machine),
        world_{machine.clock, machine.loop, machine.disk, network_, machine.random, machine.workers, *this},
        host_(host),
        cutover_(cutover),
        is_source_(config.standby.source.empty()) {
    if (is_source_ && cutover.is_source_stopped()) {
      host.on_ready();
      return;
    }
    constexpr std::uint32_t kFailedHandshakesPerMillion = 10'000;
    auto trust = std::make_shared<io::sim::ModelTrust>(world_, io::sim::ModelCertificate{{"member", {config.name}, {}, "1"}, "the CA"},
                                                       io::Admission{{"member"}, {}}, kFailedHandshakesPerMillion);
    is_source_ ? network_.secure_clients(std::move(trust)) : network_.secure_upstream(std::move(trust));
    cutover.running_sources += is_source_ ? 1 : 0;
    std::unique_ptr<node::Application> application = ::etcd::make_application(world_, config);
    machine_ = &static_cast<::etcd::StateMachine&>(application->machine());
    node::ServerListener& listener = *this;
    server_.emplace(world_, std::move(application), listener).start();
  }
  ~CutoverMember() override {
    cutover_.running_sources -= is_source_ && server_ ? 1 : 0;
    world_.loop.forget(*this);
  }

  void stop() { world_.loop.on_next_turn(*this); }

 private:
  void on_end_of_turn() override { server_ ? server_->stop(*this) : host_.on_ended(); }
  void complete(base::Status /*status*/) override { host_.on_ended(); }
  void on_ready() override { host_.on_ready(); }
  void on_failed(const base::Error& error) override { host_.on_failed(error); }

  void on_event(const io::Event& event) override {
    if (!std::holds_alternative<io::Applied>(event)) return;
    if (machine_->members().level() >= node::Level::standby) (is_source_ ? cutover_.source_has_level : cutover_.standby_has_level) = true;
    if (is_source_) return cutover_.oracle.on_source(view_of(*machine_));
    cutover_.oracle.on_standby(view_of(*machine_));
    // A member may apply old entries after the promotion, when the operator would no longer start the source again.
    if (cutover_.kind == CutoverKind::force && !cutover_.is_done) lose_source_at_times();
    if (cutover_.oracle.is_promoted() && cutover_.kind == CutoverKind::stop && !cutover_.is_switched) {
      cutover_.findings.safety(StandbyOracle::kName, "the standby was promoted while the source still served its clients");
    }
  }
  // The hardest case for a forced promotion: both clusters crash while the standby has staged rows, and only the standby returns.
  void lose_source_at_times() {
    const ::etcd::standby::State& state = machine_->standby().state();
    if (state.phase() != ::etcd::standby::FOLLOWING || state.last_main() == state.revision() || cutover_.is_lost) return;
    if (io::below(world_.random.draw("standby-loses-source", {machine_->applied().value()}), state.report().is_loading() ? 30 : 600) != 0)
      return;
    cutover_.is_lost = true;
    for (std::uint32_t member = 0; member < cutover_.plan.members; ++member) cutover_.machines->restart(member);
  }
  void reached(base::Mark mark) override { observer_.reached(mark); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    if (message.starts_with("standby downloads")) ++cutover_.counts["source_snapshots"];
    if (message.starts_with("standby undoes")) ++cutover_.counts["forced_rollbacks"];
    if (message.starts_with("standby lifts")) ++cutover_.counts["fences_lifted"];
    observer_.log(level, message, fields);
  }

  io::Observer& observer_;
  io::tls::SecureNetwork network_;
  const io::World world_;
  MemberHost& host_;
  Cutover& cutover_;
  const bool is_source_;
  ::etcd::StateMachine* machine_ = nullptr;
  std::optional<node::Server> server_;
};

class StandbyRun final : public Tenant {
 public:
  StandbyRun(const Plan& plan, Findings& findings, ::etcd::ServerConfig config)
      : cutover_{plan, findings, static_cast<CutoverKind>(size_or(plan, kCutoverSize, 0) % 4),
                 static_cast<std::uint32_t>(size_or(plan, kSourcesSize, 0))},
        config_(std::move(config)) {
    for (std::uint32_t member = 0; member < plan.members; ++member) cutover_.history.endpoints.push_back(member_name(member));
  }

  void use(Machines& machines) override { cutover_.machines = &machines; }

  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    ::etcd::ServerConfig config = config_;
    config.name = member_name(member);
    const bool is_secure = has_secure_link(cutover_.plan);
    config.listen_client = {client_address(member)};
    if (is_secure && member < cutover_.sources) config.listen_client.push_back({config.name, kSecureClientPort, io::Security::clients});
    config.listen_peer = {peer_address(member)};
    config.advertise_client_urls = {client_url(member)};
    config.initial_advertise_peer_urls = {peer_url(member)};
    config.initial_cluster.clear();
    for (std::uint32_t one = 0; one < cutover_.plan.members; ++one) {
      const io::Address source = is_secure ? io::Address{member_name(one), kSecureClientPort, io::Security::upstream} : client_address(one);
      if ((one < cutover_.sources) == (member < cutover_.sources)) config.initial_cluster.push_back({member_name(one), {peer_url(one)}});
      else if (one < cutover_.sources) config.standby.source.push_back(source);
    }
    return std::make_unique<CutoverMember>(node.world(), config, host, cutover_);
  }
  bool stop_member(io::sim::Program& program) override {
    static_cast<CutoverMember&>(program).stop();
    return true;
  }
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t client) override {
    if (client == kCutoverOperator) return start_promoter(node, cutover_);
    return client == kCutoverWatcher ? start_cutover_watcher(node, cutover_) : start_cutover_client(node, cutover_, client);
  }
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& /*node*/, std::uint32_t /*member*/, MemberHost& host,
                                                     Findings& /*findings*/) override {
    host.on_ready();
    return std::make_unique<io::sim::Program>();
  }

  std::optional<Waiting> unanswered() const override {
    if (!cutover_.is_done) return Waiting{"`lockstep promote` has not succeeded"};
    if (!cutover_.has_written) return Waiting{"neither cluster takes writes"};
    if (cutover_.watched() < cutover_.shown) return Waiting{"the watcher lacks events"};
    return std::nullopt;
  }
  void at_end(Findings& findings) override {
    if (unanswered()) return;  // the engine reports that, and the history's log may be incomplete
    const base::Result<HistoryVerdict> verdict = check_history(cutover_.history);
    if (!verdict || !verdict->is_right()) findings.safety(StandbyOracle::kName, verdict ? verdict->violation : verdict.error().detail);
    ++cutover_.counts["histories_checked"];
  }

  bool reports_raft_events() const override { return false; }
  CommittedListener* committed_listener() override { return nullptr; }
  // Without events the engine knows neither the WAL's segments nor the store's generation, so only a member's first store gets corrupted.
  std::vector<std::string> store_files(base::StoreGeneration /*generation*/) const override { return {"store-1/db"}; }
  std::string store_wal_file(base::StoreGeneration generation) const override { return store_files(generation).front() + "-wal"; }
  std::map<std::string, std::uint64_t> counts() const override { return cutover_.counts; }

 private:
  Cutover cutover_;
  const ::etcd::ServerConfig config_;
};

// Each cluster keeps a quorum: only the last member of a cluster of three may lose data or stay broken.
void draw_cutover_faults(io::sim::Decisions& decisions, std::uint32_t sources, Plan& plan) {
  draw_faults(decisions, Budget::within, plan);
  draw_more_faults(decisions, plan);
  draw_damage(decisions, plan);
  const auto is_spare = [&](std::uint32_t member) { return (sources == 3 && member == 2) || member == sources + 2; };
  std::erase_if(plan.actions, [&](const Action& action) { return spoils_a_disk(action.kind) && !is_spare(action.member); });
  std::erase_if(plan.broken, [&](const Broken& broken) { return !is_spare(broken.member); });
  for (std::uint32_t id = 100'000; id < 100'002; ++id) {
    Action outage{.id = id, .kind = ActionKind::partition};
    outage.at = decisions.between("standby-outage-at", {id}, {}, plan.faults_until);
    outage.lasting = decisions.between("standby-outage-lasting", {id}, std::chrono::milliseconds(10), std::chrono::seconds(7));
    for (std::uint32_t member = 1; member < sources; ++member) outage.others.push_back(member);
    plan.actions.push_back(outage);
  }
  sort_by_time(plan.actions);
}

class StandbyScenario final : public Scenario {
 public:
  std::string_view name() const override { return "standby"; }

  Plan draw_plan(std::uint64_t seed) const override {
    using enum CutoverKind;
    constexpr std::array kKinds = {stop, stop, stop, linger, linger, force, force, abort};
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    const std::uint32_t sources = decisions.below("standby-sources", {}, 3) == 0 ? 1 : 3;
    plan.members = sources + (decisions.below("standby-members", {}, 3) == 0 ? 1 : 3);
    plan.clients = 6;
    plan.faults_until = std::chrono::seconds(40);
    plan.duration = std::chrono::seconds(120);
    draw_sizes(decisions, plan);
    draw_group_sizes(decisions, plan);
    plan.sizes[kSourcesSize] = sources;
    plan.sizes[kCutoverSize] = static_cast<std::uint64_t>(kKinds.at(decisions.below("standby-cutover", {}, kKinds.size())));
    plan.sizes[kStepItemsSize] = std::uint64_t{1} << (2 * decisions.below("standby-step-items", {}, 4));
    plan.sizes[kBufferedSize] = std::uint64_t{1} << decisions.below("standby-buffered", {}, 22);
    draw_cutover_faults(decisions, sources, plan);
    base::Duration at = decisions.between("standby-first-run", {}, std::chrono::seconds(3), plan.faults_until);
    for (std::uint32_t number = 0; at < plan.faults_until; ++number) {
      plan.operations.push_back({kCutoverOperator, number, at, decisions.below("standby-aborts", {number}, 4) == 0 ? "abort" : "promote"});
      at += std::chrono::milliseconds(20U << decisions.below("standby-next-run", {number}, 9));
    }
    return plan;
  }

  base::Result<std::unique_ptr<Tenant>> make_tenant(const Plan& plan, Findings& findings) const override {
    const std::uint64_t sources = size_or(plan, kSourcesSize, 0);
    const auto is_known = [](const Operation& line) { return line.what == "promote" || line.what == "abort"; };
    if (sources == 0 || sources >= plan.members || plan.clients < 3 ||
        !std::all_of(plan.operations.begin(), plan.operations.end(), is_known)) {
      return base::fail(
          base::Code::invalid,
          "the scenario `standby` needs a member in each cluster, three clients, and only the operations `promote` and `abort`");
    }
    ::etcd::ServerConfig config;
    prepare_members(plan, config, config.tuning);
    Plan shared = plan;
    for (const char* const own : {kSourcesSize, kCutoverSize, kStepItemsSize, kBufferedSize}) shared.sizes.erase(own);
    if (base::Status known = use_sizes(shared, config); !known) return base::fail(known.error());
    ::etcd::StandbyLimits& limits = config.standby.limits;
    limits.step_items = std::clamp<std::uint64_t>(size_or(plan, kStepItemsSize, limits.step_items), 1, ::etcd::kStepItemsMax);
    limits.buffered_bytes = size_or(plan, kBufferedSize, limits.buffered_bytes);
    config.standby.check_interval = std::chrono::seconds(2);
    config.auth.bcrypt_cost = 4;
    return std::make_unique<StandbyRun>(plan, findings, std::move(config));
  }
};

}  // namespace

std::unique_ptr<Scenario> make_standby() { return std::make_unique<StandbyScenario>(); }

}  // namespace sim::etcd
