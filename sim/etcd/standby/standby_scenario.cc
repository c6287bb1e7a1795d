#include "sim/etcd/standby/standby_scenario.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/etcd/server/server.h"
#include "core/etcd/standby/status.h"
#include "core/etcd/state/apply_standby.h"
#include "core/node/server/application.h"
#include "io/address.h"
#include "io/sim/tls.h"
#include "io/tls/secure_network.h"
#include "sim/addresses.h"
#include "sim/etcd/history/serializability.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/standby/cutover.h"
#include "sim/etcd/standby/source_front.h"
#include "sim/etcd/standby/twin_network.h"
#include "sim/exemptions.h"
#include "sim/node/scenario/node_run.h"
#include "sim/node/sizes/sizes.h"
#include "sim/node/sizes/tuning_sizes.h"
#include "sim/plan/swarm.h"

namespace sim::etcd::inline lockstep_internal {
namespace {

// The plan's own sizes.
constexpr const char* kSourcesSize = "standby_sources";
constexpr const char* kCutoverSize = "standby_cutover";  // a CutoverKind
constexpr const char* kStepItemsSize = "standby_step_items";
constexpr const char* kStepBytesSize = "standby_step_bytes";
constexpr const char* kResponseSize = "standby_response_bytes";
constexpr const char* kCheckIntervalSize = "standby_check_interval_ms";
constexpr const char* kBufferedSize = "standby_buffered_bytes";
constexpr const char* kDivergenceSize = "standby_divergence";  // a Divergence
// These are switches.
constexpr const char* kBalancerSize = "standby_balancer";
constexpr const char* kTokensSize = "standby_tokens";
constexpr const char* kOldReleaseSize = "standby_old_release";
constexpr const char* kSameIdsSize = "standby_same_ids";
constexpr const char* kSecondFaultsSize = "standby_second_faults";

SourceTraits traits_of(const Plan& plan) {
  return {.divergence = static_cast<Divergence>(size_or(plan, kDivergenceSize, 0) % 3),
          .has_balancer = size_or(plan, kBalancerSize, 0) != 0,
          .has_tokens = size_or(plan, kTokensSize, 0) != 0,
          .is_old_release = size_or(plan, kOldReleaseSize, 0) != 0,
          .has_same_ids = size_or(plan, kSameIdsSize, 0) != 0,
          .has_second_faults = size_or(plan, kSecondFaultsSize, 0) != 0};
}

// The client protocol has no checksums of its own. So the link between the clusters uses TLS if the network corrupts messages.
bool has_secure_link(const Plan& plan) { return members_speak_tls(plan) || plan.rates.contains("peer.corrupt"); }

// The certificates of the link. While the source is untrusted, new connections of the standby expect another CA.
class LinkTrust final : public io::tls::Trust {
 public:
  LinkTrust(const io::World& world, const std::string& name, const bool* is_untrusted)
      : right_(world, {{"member", {name}, {}, "1"}, "the CA"}, {{"member"}, {}}, kFailedHandshakesPerMillion),
        wrong_(world, {{"member", {name}, {}, "1"}, "another CA"}, {{"member"}, {}}, 0),
        is_untrusted_(is_untrusted) {}

  base::Result<std::unique_ptr<io::tls::Session>> accept(io::tls::Complaints& complaints) override { return right_.accept(complaints); }
  base::Result<std::unique_ptr<io::tls::Session>> dial(const std::string& host, io::tls::Complaints& complaints) override {
    return (is_untrusted_ != nullptr && *is_untrusted_ ? wrong_ : right_).dial(host, complaints);
  }
  base::Status let_in(const io::tls::Session& session, const std::string& caller) override { return right_.let_in(session, caller); }

 private:
  static constexpr std::uint32_t kFailedHandshakesPerMillion = 10'000;

  io::sim::ModelTrust right_;
  io::sim::ModelTrust wrong_;
  const bool* const is_untrusted_;  // null in a member of the source
};

// The Raft oracles can follow only one log, so the events go to the standby's oracle instead.
class CutoverMember final : public io::sim::Program, io::Observer, io::Completion, node::ServerListener {
 public:
  CutoverMember(const io::World& machine, const ::etcd::ServerConfig& config, std::uint32_t member, MemberHost& host, Cutover& cutover)
      : observer_(machine.observer),
        network_(machine),
        twin_network_(network_, member >= cutover.sources && cutover.traits.has_same_ids ? cutover.sources : 0),
        world_{machine.clock, machine.loop, machine.disk, twin_network_, machine.random, machine.workers, *this},
        member_(member),
        host_(host),
        cutover_(cutover),
        is_source_(member < cutover.sources) {
    if ((is_source_ && cutover.is_source_stopped()) || cutover.given_up.contains(member)) {
      host.on_ready();
      return;
    }
    const auto trust = std::make_shared<LinkTrust>(world_, config.name, is_source_ ? nullptr : &cutover.is_untrusted);
    if (is_source_) network_.secure_clients(trust);
    network_.secure_upstream(trust);
    cutover.running_sources += is_source_ ? 1 : 0;
    std::unique_ptr<node::Application> application = ::etcd::make_application(world_, config);
    machine_ = &static_cast<::etcd::StateMachine&>(application->machine());
    node::ServerListener& listener = *this;
    server_.emplace(world_, std::move(application), listener).start();
  }
  ~CutoverMember() override { cutover_.running_sources -= is_source_ && server_ ? 1 : 0; }

  void stop() { world_.loop.on_next_turn(hook_); }
  void check_invariants() const override {
    if (server_) server_->check_invariants();
  }

 private:
  void on_end_of_turn() { server_ ? server_->stop(*this) : host_.on_ended(); }
  void complete(base::Status /*status*/) override { host_.on_ended(); }
  void on_ready() override {
    if (is_source_ && cutover_.traits.has_front()) front_.emplace(world_, cutover_, member_, SourceFront::Role::member, *machine_);
    if (member_ == 0 && cutover_.traits.has_balancer) balancer_.emplace(world_, cutover_, member_, SourceFront::Role::balancer, *machine_);
    host_.on_ready();
  }
  void on_failed(const base::Error& error) override {
    if (error.code != base::Code::damaged || !cutover_.second_faults.is_damaged(member_)) return host_.on_failed(error);
    ++cutover_.counts["members_stopped_by_second_faults"];
    cutover_.findings.exempt(Exemption::damaged_member_stops);
    cutover_.given_up.insert(member_);
    cutover_.machines->restart(member_);
  }

  void on_event(const io::Event& event) override {
    if (!std::holds_alternative<io::Applied>(event)) return;
    const ClusterView view = view_of(*machine_);
    report_steps(view);
    if (is_source_) return cutover_.oracle.on_source(view);
    cutover_.oracle.on_standby(view);
    cutover_.standby_phase = std::max(cutover_.standby_phase, view.standby.phase());
    cutover_.standby_revision = std::max(cutover_.standby_revision, view.standby.revision());
    // A member may apply old entries after the promotion, when the operator would no longer start the source again.
    if (cutover_.kind == CutoverKind::force && !cutover_.is_done) lose_source_at_times();
    if (cutover_.oracle.is_promoted() && cutover_.kind == CutoverKind::stop && !cutover_.is_switched) {
      cutover_.findings.safety(StandbyOracle::kName, "the standby was promoted while the source still served its clients");
    }
  }
  void report_steps(const ClusterView& view) {
    SecondFaults& faults = cutover_.second_faults;
    for (const std::uint64_t fence : view.space_alarms) faults.on_step(member_, fence, "nospace_raised", world_.random);
    for (const std::uint64_t fence : view.alarms) faults.on_step(member_, fence, "fence_raised", world_.random);
    const ::etcd::standby::State& state = view.standby;
    if (state.phase() > ::etcd::standby::FOLLOWING) faults.on_step(member_, state.fence(), ::etcd::name_of(state.phase()), world_.random);
    else if (state.fence() > state.first_fence()) faults.on_step(member_, state.fence(), "aborted", world_.random);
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
    if (message.starts_with("standby cannot reach a majority"))
      cutover_.findings.safety(StandbyOracle::kName, "the standby trusts one member, although --standby-source names all of them");
    if (message.starts_with("standby lifts")) ++cutover_.counts["fences_lifted"];
    observer_.log(level, message, fields);
  }

  io::Observer& observer_;
  io::tls::SecureNetwork network_;
  TwinNetwork twin_network_;
  const io::World world_;
  const std::uint32_t member_;
  MemberHost& host_;
  Cutover& cutover_;
  const bool is_source_;
  ::etcd::StateMachine* machine_ = nullptr;
  std::optional<node::Server> server_;
  std::optional<SourceFront> front_;
  std::optional<SourceFront> balancer_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

class StandbyRun final : public SystemUnderTest {
 public:
  StandbyRun(const Plan& plan, Findings& findings, ::etcd::ServerConfig config)
      : cutover_{plan,
                 findings,
                 static_cast<CutoverKind>(size_or(plan, kCutoverSize, 0) % 4),
                 static_cast<std::uint32_t>(size_or(plan, kSourcesSize, 0)),
                 traits_of(plan),
                 has_secure_link(plan)},
        config_(std::move(config)) {
    for (std::uint32_t member = 0; member < plan.members; ++member) cutover_.history.endpoints.push_back(member_name(member));
  }

  void use(Machines& machines) override { cutover_.machines = &machines; }

  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    cutover_.nodes[member] = &node;
    const bool is_source = member < cutover_.sources;
    // The flags name the members [first, first + count), and this one as `self`.
    const bool names_source = is_source || cutover_.traits.has_same_ids;
    const std::uint32_t first = names_source ? 0 : cutover_.sources;
    const std::uint32_t count = names_source ? cutover_.sources : cutover_.plan.members - cutover_.sources;
    const std::uint32_t self = !is_source && names_source ? member - cutover_.sources : member;
    ::etcd::ServerConfig config = config_;
    config.name = member_name(self);
    config.listen_client = {client_address(member)};
    config.listen_peer = {peer_address(member)};
    config.advertise_client_urls = {client_url(self)};
    config.initial_advertise_peer_urls = {peer_url(self)};
    config.initial_cluster.clear();
    for (std::uint32_t one = first; one < first + count; ++one) config.initial_cluster.push_back({member_name(one), {peer_url(one)}});
    if (is_source && cutover_.has_secure_link) {
      config.listen_client.push_back({config.name, kSecureClientPort, io::Security::clients});
      if (!cutover_.traits.has_same_ids) config.advertise_client_urls = {io::to_url(cutover_.source_address(member))};
    }
    if (!is_source) config.standby.source = source_endpoints();
    return std::make_unique<CutoverMember>(node.world(), config, member, host, cutover_);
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
  // The endpoints that the standby should not trust come first.
  std::vector<io::Address> source_endpoints() const {
    std::vector<io::Address> endpoints;
    if (cutover_.traits.has_balancer) endpoints.push_back(cutover_.source_address(0, kBalancerPort));
    for (std::uint32_t count = 0; count < cutover_.sources; ++count) {
      const std::uint32_t member = cutover_.traits.divergence == Divergence::none ? count : (kDivergedMember + count) % cutover_.sources;
      endpoints.push_back(cutover_.traits.has_front() ? cutover_.source_address(member, kFrontPort) : cutover_.source_address(member));
    }
    return endpoints;
  }

  Cutover cutover_;
  const ::etcd::ServerConfig config_;
};

void draw_source_traits(io::sim::Decisions& decisions, std::uint32_t sources, Plan& plan) {
  const auto draw = [&](const char* size, std::uint64_t one_in) {
    if (decisions.below(size, {}, one_in) == 0) plan.sizes[size] = 1;
  };
  draw(kTokensSize, 4);
  draw(kOldReleaseSize, 3);
  draw(kSecondFaultsSize, 2);
  if (plan.members == 2 * sources) draw(kSameIdsSize, 2);
  if (sources == 1) return;
  draw(kBalancerSize, 4);
  if (const std::uint64_t divergence = decisions.below(kDivergenceSize, {}, 4); divergence < 3) plan.sizes[kDivergenceSize] = divergence;
}

void draw_cutover_faults(io::sim::Decisions& decisions, std::uint32_t sources, Plan& plan) {
  draw_faults(decisions, Budget::within, plan);
  draw_more_faults(decisions, plan);
  draw_damage(decisions, plan);
  std::erase_if(plan.actions, [&](const Action& action) { return spoils_a_disk(action.kind) && !is_spare_member(action.member, sources); });
  std::erase_if(plan.broken, [&](const Broken& broken) { return !is_spare_member(broken.member, sources); });
  for (std::uint32_t id = 100'000; id < 100'002; ++id) {
    Action outage{.id = id, .kind = ActionKind::partition};
    outage.at = decisions.between("standby-outage-at", {id}, {}, plan.faults_until);
    outage.lasting = decisions.between("standby-outage-lasting", {id}, std::chrono::milliseconds(10), std::chrono::seconds(7));
    for (std::uint32_t member = 1; member < sources; ++member) outage.others.push_back(member);
    plan.actions.push_back(outage);
  }
  if (traits_of(plan).divergence == Divergence::lost_writes) {
    Action crash{.id = 100'002, .kind = ActionKind::process_kill, .lasting = std::chrono::milliseconds(100), .member = kDivergedMember};
    crash.at = decisions.between("standby-diverges-at", {}, std::chrono::seconds(5), std::chrono::seconds(20));
    plan.actions.push_back(crash);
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
    draw_tuning_size(decisions, kStepBytesSize, 16, 4 << 10, plan);
    // A response must still hold one chunk of a snapshot.
    draw_tuning_size(decisions, kResponseSize, 40 << 10, 160 << 10, plan);
    draw_tuning_size(decisions, kCheckIntervalSize, 100, 4000, plan);
    draw_source_traits(decisions, sources, plan);
    draw_cutover_faults(decisions, sources, plan);
    base::Duration at = decisions.between("standby-first-run", {}, std::chrono::seconds(3), plan.faults_until);
    for (std::uint32_t number = 0; at < plan.faults_until; ++number) {
      plan.operations.push_back({kCutoverOperator, number, at, decisions.below("standby-aborts", {number}, 4) == 0 ? "abort" : "promote"});
      at += std::chrono::milliseconds(20U << decisions.below("standby-next-run", {number}, 9));
    }
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    const std::uint64_t sources = size_or(plan, kSourcesSize, 0);
    const auto is_known = [](const Operation& line) { return line.what == "promote" || line.what == "abort"; };
    if (sources == 0 || sources >= plan.members || plan.clients < 3 ||
        !std::all_of(plan.operations.begin(), plan.operations.end(), is_known)) {
      return base::fail(
          base::Code::invalid,
          "the scenario `standby` needs a member in each cluster, three clients, and only the operations `promote` and `abort`");
    }
    const SourceTraits traits = traits_of(plan);
    if ((traits.has_same_ids && plan.members != 2 * sources) || (traits.divergence != Divergence::none && sources != 3)) {
      return base::fail(base::Code::invalid, "`standby_same_ids` needs clusters of equal size, and `standby_divergence` a source of three");
    }
    ::etcd::ServerConfig config;
    prepare_members(plan, config, config.tuning);
    Plan shared = plan;
    for (const char* const own : {kSourcesSize, kCutoverSize, kStepItemsSize, kBufferedSize, kDivergenceSize, kBalancerSize, kTokensSize,
                                  kOldReleaseSize, kSameIdsSize, kSecondFaultsSize, kStepBytesSize, kResponseSize, kCheckIntervalSize}) {
      shared.sizes.erase(own);
    }
    if (base::Status known = use_sizes(shared, config); !known) return base::fail(known.error());
    ::etcd::StandbyLimits& limits = config.standby.limits;
    limits.step_items = std::clamp<std::uint64_t>(size_or(plan, kStepItemsSize, limits.step_items), 1, ::etcd::kStepItemsMax);
    limits.buffered_bytes = size_or(plan, kBufferedSize, limits.buffered_bytes);
    limits.step_bytes = std::max<std::uint64_t>(size_or(plan, kStepBytesSize, limits.step_bytes), 1);
    limits.response_bytes = size_or(plan, kResponseSize, limits.response_bytes);
    config.standby.check_interval = std::chrono::milliseconds(std::min<std::uint64_t>(size_or(plan, kCheckIntervalSize, 2000), UINT32_MAX));
    if (traits.has_tokens) config.standby.user = config.standby.password = "root";
    config.auth.bcrypt_cost = 4;
    return std::make_unique<StandbyRun>(plan, findings, std::move(config));
  }
};

}  // namespace

std::unique_ptr<Scenario> make_standby() { return std::make_unique<StandbyScenario>(); }

}  // namespace sim::etcd
