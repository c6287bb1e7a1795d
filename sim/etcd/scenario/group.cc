#include "sim/etcd/scenario/group.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/server/server.h"
#include "core/node/group.h"
#include "core/node/ids.h"
#include "sim/addresses.h"
#include "sim/etcd/application/application_run.h"
#include "sim/etcd/auth/auth_clients.h"
#include "sim/etcd/auth/signed_tokens.h"
#include "sim/etcd/backup/backup_clients.h"
#include "sim/etcd/checks/check_clients.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/checks/round.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/kv/bursts.h"
#include "sim/etcd/kv/inspection.h"
#include "sim/etcd/kv/kv_clients.h"
#include "sim/etcd/kv/unfinished.h"
#include "sim/etcd/lease/lease_clients.h"
#include "sim/etcd/member_world.h"
#include "sim/etcd/members/operators.h"
#include "sim/etcd/members/roster.h"
#include "sim/etcd/metrics/metrics_clients.h"
#include "sim/etcd/quota/quota_operators.h"
#include "sim/etcd/scenario/known_clients.h"
#include "sim/etcd/scenario/recorded_process.h"
#include "sim/etcd/scenario/running_servers.h"
#include "sim/etcd/scenario/simulated_tools.h"
#include "sim/etcd/scenario/teller.h"
#include "sim/etcd/scenario/upgrades.h"
#include "sim/etcd/sizes/quota_sizes.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/spans/span_clients.h"
#include "sim/etcd/watch/watch_clients.h"
#include "sim/oracles/idle_stats.h"

namespace sim::etcd {

namespace {

class MemberProgram final : public io::sim::Program, private ::etcd::ServerListener, private io::EndOfTurn, private io::Completion {
 public:
  // The settings for recording a process.
  struct RecordingOptions {
    Findings& findings;
    RecordingCounts& counts;
  };
  // `users` is null in a run without users. Without `recording_options`, this process is not recorded.
  MemberProgram(io::sim::Node& node, std::uint32_t machine, bool speaks_tls, const ::etcd::ServerConfig& config, Roster& roster,
                RunningServers& running, const Upgrades& upgrades, AuthClients* users, MemberHost& host,
                const std::optional<RecordingOptions>& recording_options)
      : world_(node.world()),
        machine_(machine),
        roster_(roster),
        running_(running),
        upgrades_(upgrades),
        users_(users),
        host_(host),
        known_clients_(users != nullptr ? std::make_unique<KnownClients>(world_, machine, *users) : nullptr),
        member_world_(known_world(), member_name(machine), machine + 1, speaks_tls),
        tape_(recording_options ? std::make_unique<RecordedProcess>(member_world_.world(), machine, config, recording_options->findings,
                                                                    recording_options->counts)
                                : nullptr),
        server_(tape_ != nullptr ? tape_->world() : member_world_.world(), config, *this) {
    roster_.on_begun(machine_);
    if (users_ != nullptr) users_->members().on_started(machine_);
    running_.begin(machine_, server_);
    server_.start();
  }
  ~MemberProgram() override {
    running_.end(machine_);
    world_.loop.forget(*this);
    if (tape_ != nullptr) tape_->end();
  }

  void stop() { world_.loop.on_next_turn(*this); }
  std::string metrics() const { return server_.metrics(); }

 private:
  void on_end_of_turn() override {
    if (tape_ != nullptr) tape_->on_stop();
    server_.stop(*this);
  }
  const io::World& known_world() const { return known_clients_ != nullptr ? known_clients_->world() : world_; }
  void complete(base::Status /*status*/) override { host_.on_ended(); }

  void on_identified(base::MemberId member) override { roster_.on_identified(machine_, member); }
  void on_ready() override {
    roster_.on_served(machine_);
    if (users_ != nullptr) users_->members().on_logins_forgotten(machine_);
    host_.on_ready();
  }
  void on_removed(const base::Error&) override { host_.on_removed(); }

  // A member that failed to join had an outdated member list, and retries with a newer one, unless it is no longer meant to join.
  void on_failed(const base::Error& error) override {
    const bool is_too_old = upgrades_.is_late_founder(machine_) && error.detail.find("use the version that wrote it") != std::string::npos;
    if (is_too_old) return host_.on_failed({base::Code::unavailable, error.detail});
    const bool is_joining = roster_.group_to_join(machine_) && !roster_.has_served(machine_);
    const bool is_about_the_group = error.code == base::Code::invalid || error.code == base::Code::unavailable;
    if (!is_joining || !is_about_the_group) return host_.on_failed(error);
    if (roster_.is_given_up(machine_)) return host_.on_removed();
    host_.on_failed({base::Code::unavailable, error.detail});
  }

  const io::World& world_;
  const std::uint32_t machine_;
  Roster& roster_;
  RunningServers& running_;
  const Upgrades& upgrades_;
  AuthClients* const users_;
  MemberHost& host_;
  const std::unique_ptr<KnownClients> known_clients_;
  MemberWorld member_world_;
  const std::unique_ptr<RecordedProcess> tape_;
  ::etcd::Server server_;
};

// Records one incarnation in twenty, independently of the others.
bool is_recorded(std::uint64_t seed, std::uint32_t member, std::uint64_t incarnation) {
  constexpr std::uint64_t kOneIn = 20;
  return base::mix64(seed, base::mix64(member, incarnation)) % kOneIn == 0;
}

// The initial configuration, computed as the members compute it.
raft::Configuration founded(::etcd::ServerConfig config) {
  config.name = config.initial_cluster.front().name;
  config.initial_advertise_peer_urls = config.initial_cluster.front().peer_urls;
  return ::etcd::initial_configuration(::etcd::initial_ids(config));
}

class Group final : public Tenant, private CommittedListener {
 public:
  Group(const Plan& plan, const GroupOptions& options, ::etcd::ServerConfig config, Findings& findings)
      : plan_(plan),
        options_(options),
        findings_(findings),
        config_(std::move(config)),
        oracle_(findings, options.stale_reads, options.application != nullptr ? Writers::foreign : Writers::workload),
        upgrades_(plan, findings),
        roster_(plan.members, machines_of(plan)) {
    // The kinds receive events, and are offered plan lines, in this order.
    kinds_.push_back(std::make_unique<WatchClients>(plan, oracle_, findings));
    auto leases = std::make_unique<LeaseClients>(plan, config_, oracle_, findings);
    auto users = std::make_unique<AuthClients>(plan, config_, oracle_, leases->oracle(), findings);
    users_ = users.get();
    kinds_.push_back(std::move(leases));
    kinds_.push_back(std::move(users));
    kinds_.push_back(std::make_unique<Operators>(plan, founded(config_), roster_, findings));
    kinds_.push_back(std::make_unique<QuotaOperators>(plan, config_, oracle_, findings));
    kinds_.push_back(std::make_unique<UnfinishedClients>(plan));
    kinds_.push_back(std::make_unique<BurstClients>(plan, oracle_));
    kinds_.push_back(std::make_unique<BackupClients>(plan, oracle_, options.stale_reads, findings));
    auto checks = std::make_unique<CheckClients>(plan, oracle_, roster_, findings);
    checks_ = checks.get();
    kinds_.push_back(std::move(checks));
    auto metrics = std::make_unique<MetricsClients>(plan, oracle_, roster_, findings);
    metrics_ = metrics.get();
    kinds_.push_back(std::move(metrics));
    kinds_.push_back(std::make_unique<RoundClients>(plan));
    kinds_.push_back(std::make_unique<MisuseClients>(plan, findings));
    auto spans = std::make_unique<SpanClients>(plan, oracle_, findings);
    spans_ = spans.get();
    kinds_.push_back(std::move(spans));
    kinds_.push_back(std::make_unique<KvClients>(plan, options.clients_roam, running_, oracle_));
  }

  // Returns Code::invalid if no kind of client accepts the line.
  base::Status take(const Operation& line) {
    for (const auto& kind : kinds_) {
      const base::Result<bool> taken = kind->take(line);
      if (!taken) return base::fail(taken.error());
      if (*taken) break;
    }
    const auto has_lines = [&](const std::unique_ptr<ClientKind>& kind) { return kind->has(line.client); };
    if (std::count_if(kinds_.begin(), kinds_.end(), has_lines) == 1) return {};
    return base::fail(
        base::Code::invalid,
        "`" + line.what +
            "` belongs to a client of another kind: a client that watches, uses leases or changes the membership does nothing else");
  }

  void use(Machines& machines) override {
    roster_.use(machines);
    checks_->use(machines);
    if (application_ != nullptr) application_->use(machines);
  }
  void host(std::unique_ptr<ApplicationRun> application) { application_ = std::move(application); }
  KvOracle& oracle() { return oracle_; }

  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    node_ = &node;
    metrics_->on_started(member);
    ::etcd::ServerConfig config = config_;
    config.name = member_name(member);
    config.tuning.peer.further_fields = further_fields_of(plan_, member);
    config.understood_level = upgrades_.start(member);
    config.listen_client = {client_address(member)};
    config.tracing = spans_->tracing_of(member);
    config.tools = std::make_shared<SimulatedTools>();
    config.has_profiles = true;
    if (users_->has_any()) {
      config.auth.bcrypt_cost = 4;  // the minimum
      config.auth.has_users_of_certificates = true;
    }
    if (machines_of(plan_) > 1) {
      config.listen_peer.clear();
      for (const std::uint32_t place : roster_.places(member)) config.listen_peer.push_back(peer_address(member, place));
    }
    config.advertise_client_urls = {client_url(member)};
    if (const auto& group = roster_.group_to_join(member)) {
      config.is_joining = true;
      config.initial_cluster = *group;
    }
    // These flags hold the initial addresses, and stay the same after the member has moved.
    config.initial_advertise_peer_urls = {peer_url(member)};
    for (const ::etcd::InitialMember& one : config.initial_cluster) {
      if (one.name == config.name) config.initial_advertise_peer_urls = one.peer_urls;
    }
    std::optional<MemberProgram::RecordingOptions> recording_options;
    if (is_recorded(plan_.seed, member, node.incarnation()))
      recording_options.emplace(MemberProgram::RecordingOptions{findings_, recorded_});
    return std::make_unique<MemberProgram>(node, member, members_speak_tls(plan_), config, roster_, running_, upgrades_,
                                           users_->has_any() ? users_ : nullptr, host, recording_options);
  }
  bool stop_member(io::sim::Program& program) override {
    static_cast<MemberProgram&>(program).stop();
    return true;
  }

  MemberStats figures(const io::sim::Program& program) const override {
    MemberStats figures = idle_stats(static_cast<const MemberProgram&>(program).metrics());
    // A member ends unfinished requests after half a minute, or sooner if memory is short.
    const auto is_unfinished = [](const Operation& one) { return one.what.starts_with("unfinished "); };
    if (std::any_of(plan_.operations.begin(), plan_.operations.end(), is_unfinished))
      figures.trouble.erase("lockstep_client_memory_waits_total");
    return figures;
  }

  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t client) override {
    ClientSetting setting;
    setting.client = client;
    // When the membership changes, any machine may become a voter.
    const std::uint32_t servers = plan_.spares > 0 ? machines_of(plan_) : voters_of(plan_);
    for (std::uint32_t member = 0; member < servers; ++member) setting.servers.push_back(client_address(member));
    setting.request_timeout = client_timeout(plan_).value_or(ClientOptions().request_timeout);
    if (application_ != nullptr) return application_->start(node, client, std::move(setting.servers), setting.request_timeout);
    for (const Broken& broken : plan_.broken) {
      if (broken.ailment != Ailment::undialled) setting.broken.insert(broken.member);
    }
    setting.library = library_of(plan_, client);
    setting.speaks_gzip = speaks_gzip(plan_, client);
    setting.listener = teller_.listener();
    const auto kind = std::find_if(kinds_.begin(), kinds_.end(), [&](const std::unique_ptr<ClientKind>& one) { return one->has(client); });
    // A client whose lines were all removed sends no requests.
    return (kind != kinds_.end() ? *kind : kinds_.back())->start(node, std::move(setting));
  }

  CommittedListener* committed_listener() override { return this; }
  Teller* teller() override { return &teller_; }
  // The first tick may come immediately.
  base::Duration election_timeout() const override {
    return (config_.election_timeout / config_.heartbeat_interval - 1) * config_.heartbeat_interval;
  }
  std::vector<std::string> store_files(base::StoreGeneration generation) const override {
    return {"store-" + base::to_text(generation) + "/db"};
  }
  std::string store_wal_file(base::StoreGeneration generation) const override { return "store-" + base::to_text(generation) + "/db-wal"; }

  void at_end(Findings&) override {
    for (const auto& kind : kinds_) kind->at_end(now());
    if (application_ != nullptr) application_->at_end();
  }

  bool has_written_in_calm() const override { return application_ == nullptr || application_->has_written_in_calm(); }

  // Only requests of the recovery phase must get a response. A shrunk plan may have none.
  std::optional<Waiting> unanswered() const override {
    if (application_ != nullptr) {
      if (std::optional<Waiting> waiting = application_->unanswered()) return waiting;
    }
    return first_waiting(&ClientKind::unanswered);
  }
  std::optional<Waiting> unchanged() const override { return first_waiting(&ClientKind::unchanged); }

  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& node, std::uint32_t, MemberHost& host, Findings& findings) override {
    // With auto-compaction, a member may have compacted just before the end.
    const StoredRows::Removal removal = compacts_by_itself(plan_) ? StoredRows::Removal::under_way : StoredRows::Removal::over;
    return std::make_unique<Inspection>(node, oracle_, removal, findings, host);
  }

  std::map<std::string, std::uint64_t> counts() const override {
    const KvCounts& counts = oracle_.counts();
    std::map<std::string, std::uint64_t> out = {{"sent", counts.sent},
                                                {"acknowledged", counts.acknowledged},
                                                {"refused", counts.refused},
                                                {"unknown", counts.unknown},
                                                {"resolved", counts.resolved},
                                                {"taped_lives", recorded_.lives},
                                                {"taped_inputs", recorded_.inputs},
                                                {"taped_turns", recorded_.turns}};
    if (application_ != nullptr) {
      out.erase("resolved");  // the oracle cannot identify writes that have no unique value
      application_->add_counts(out);
    }
    if (counts.invalid > 0) out["invalid"] = counts.invalid;
    for (const auto& kind : kinds_) kind->add_counts(out);
    return out;
  }

 private:
  void on_committed(const base::Entry& entry) override {
    oracle_.on_committed(entry);
    upgrades_.on_committed(entry);
    for (const auto& kind : kinds_) kind->on_committed(entry, now());
  }

  std::optional<Waiting> first_waiting(std::optional<Waiting> (ClientKind::*waiting)() const) const {
    for (const auto& kind : kinds_) {
      if (std::optional<Waiting> found = ((*kind).*waiting)()) return found;
    }
    return std::nullopt;
  }

  // True time; members and clients have clocks of their own.
  base::Duration now() const { return node_->host().now().since_start(); }

  const Plan& plan_;
  const GroupOptions options_;
  Findings& findings_;
  RecordingCounts recorded_;
  const ::etcd::ServerConfig config_;  // the settings that all members share
  KvOracle oracle_;
  EtcdTeller teller_{oracle_, options_.application};
  Upgrades upgrades_;
  Roster roster_;
  RunningServers running_;
  std::vector<std::unique_ptr<ClientKind>> kinds_;
  AuthClients* users_ = nullptr;                 // points into kinds_
  CheckClients* checks_ = nullptr;               // points into kinds_
  MetricsClients* metrics_ = nullptr;            // points into kinds_
  SpanClients* spans_ = nullptr;                 // points into kinds_
  const io::sim::Node* node_ = nullptr;          // any node of the run; null until one has started
  std::unique_ptr<ApplicationRun> application_;  // null: the clients are those of the workload
};

}  // namespace

base::Result<std::unique_ptr<Tenant>> make_group(const Plan& plan, const GroupOptions& options, Findings& findings) {
  ::etcd::ServerConfig config;
  config.max_learners = plan.members;   // as many as the plan needs; with membership changes a size overrides this
  config.tuning.store_scrub_bytes = 0;  // unless a size overrides it (check_sizes.h)
  config.reports_damage = false;
  config.initial_cluster.clear();
  for (std::uint32_t member = 0; member < plan.members; ++member) {
    config.initial_cluster.push_back({member_name(member), {peer_url(member)}, member >= voters_of(plan)});
  }
  if (base::Status known = use_sizes(plan, config); !known) return base::fail(known.error());
  config.auth.tokens = make_signer(static_cast<Signing>(signing_of(plan)), config.auth.token_ttl);
  auto group = std::make_unique<Group>(plan, options, std::move(config), findings);
  std::unique_ptr<ApplicationRun> application;
  if (options.application != nullptr) application = std::make_unique<ApplicationRun>(plan, *options.application, group->oracle(), findings);
  for (const Operation& operation : plan.operations) {
    if (base::Status taken = application != nullptr ? application->take(operation) : group->take(operation); !taken)
      return base::fail(taken.error());
  }
  group->host(std::move(application));
  return group;
}

}  // namespace sim::etcd
