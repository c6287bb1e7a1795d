#include "sim/node/scenario/node_run.h"

#include <algorithm>

#include "core/api/level.pb.h"
#include "core/node/command.h"
#include "core/node/group.h"
#include "core/node/ids.h"
#include "core/node/parse.h"
#include "sim/addresses.h"
#include "sim/exemptions.h"
#include "sim/features.h"
#include "sim/node/archive/archive_oracle.h"
#include "sim/node/backup/saver.h"
#include "sim/node/checks/corruption_oracle.h"
#include "sim/node/checks/node_command.h"
#include "sim/node/checks/status_oracle.h"
#include "sim/node/members/operators.h"
#include "sim/node/metrics/metrics_oracle.h"
#include "sim/node/quota/alarm_oracle.h"
#include "sim/node/scenario/finalizers.h"
#include "sim/node/sizes/sizes.h"
#include "sim/oracles/idle_stats.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr base::Duration kDefaultClientTimeout = std::chrono::seconds(8);  // a little more than the server's own

// The initial configuration, computed as the members compute it.
raft::Configuration founded(node::Config config) {
  config.name = config.initial_cluster.front().name;
  config.initial_advertise_peer_urls = config.initial_cluster.front().peer_urls;
  return node::initial_configuration(node::initial_ids(config));
}

}  // namespace

void prepare_members(const Plan& plan, node::Config& config, node::Tuning& tuning) {
  config.max_learners = plan.members;  // as many as the plan needs; with membership changes a size overrides this
  tuning.store_scrub_bytes = 0;        // unless a size overrides it (check_sizes.h)
  config.reports_damage = false;
  config.initial_cluster.clear();
  for (std::uint32_t member = 0; member < plan.members; ++member) {
    config.initial_cluster.push_back({member_name(member), {peer_url(member)}, member >= voters_of(plan)});
  }
}

std::string_view node_promise(std::string_view oracle) {
  if (oracle == ArchiveOracle::kName) return ArchiveOracle::kPromise;
  if (oracle == BackupChecker::kName) return "a backup is complete, current, and matches the state at the log index that it records";
  if (oracle == CorruptionOracle::kName) {
    return "a member is reported as corrupt exactly when its files were corrupted, and a requested downgrade takes effect";
  }
  if (oracle == AlarmOracle::kName) return "every member reports the alarms that the log records, and no alarm is raised without a cause";
  if (oracle == RecordedProcess::kName) return "a member's behaviour depends only on its recorded inputs, so a replay reproduces it";
  if (oracle == MetricsOracle::kName) return "a member's metrics are plausible: counters never decrease, and values agree with the log";
  if (oracle == Upgrades::kName) return "a cluster adopts a new version when all its members support it and are finalized, and not before";
  if (oracle == Renewals::kName) return "a member restarts by itself only while all other voters are serving and form a quorum";
  if (oracle == StatusOracle::kName) return "a member's status matches the log at its applied index";
  return {};
}

NodeRun::NodeRun(const Plan& plan, node::Config config, Levels levels, Findings& findings)
    : plan_(plan),
      roster_(plan.members, machines_of(plan)),
      upgrades_(plan, std::move(levels), findings),
      shared_config_(std::move(config)),
      renewals_(founded(shared_config_), shared_config_.planned_restarts == node::PlannedRestarts::with_quorum, findings),
      context_{plan, findings, roster_, upgrades_, renewals_} {}

void NodeRun::add_operators() {
  add_kind<Operators>(plan_, founded(shared_config_), roster_, context_.findings);
  add_kind<Finalizers>(plan_, upgrades_);
}

base::Status NodeRun::take(const Operation& line, const ClientKind* owner) {
  if (owner == nullptr && line.what.starts_with("unfinished ")) has_unfinished_requests_ = true;
  for (const auto& kind : kinds_) {
    if (owner != nullptr && kind.get() != owner) continue;
    const base::Result<bool> taken = kind->take(line);
    if (!taken) return base::fail(taken.error());
    if (*taken) break;
  }
  const auto has_lines = [&](const std::unique_ptr<ClientKind>& kind) { return kind->has(line.client); };
  if (std::count_if(kinds_.begin(), kinds_.end(), has_lines) == 1) return {};
  return base::fail(base::Code::invalid,
                    "`" + line.what + "` belongs to a client of another kind: all lines of one client must be of the same kind");
}

void NodeRun::use(Machines& machines) {
  machines_ = &machines;
  roster_.use(machines);
  for (const auto& kind : kinds_) kind->use(machines);
}

std::unique_ptr<io::sim::Program> NodeRun::start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) {
  node_ = &node;
  for (const auto& kind : kinds_) kind->on_started(member);
  node::Config config = shared_config_;
  for (const auto& kind : kinds_) kind->configure(config);
  config.name = member_name(member);
  config.listen_client = {client_address(member)};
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
  for (const node::InitialMember& one : config.initial_cluster) {
    if (one.name == config.name) config.initial_advertise_peer_urls = one.peer_urls;
  }
  const Build build = upgrades_.start(member, now());
  // The plan ends all members at once, but a sweep omits the actions that follow its fault.
  for (const std::uint32_t other : upgrades_.left_behind()) machines_->restart(other);
  config.understood_level = build.feature_level;
  config.lowest_served_level = build.floor;
  return std::make_unique<MemberProgram>(node, member, set_up(member, config, build.level), context_, host);
}

bool NodeRun::stop_member(io::sim::Program& program) {
  static_cast<MemberProgram&>(program).stop();
  return true;
}

MemberStats NodeRun::figures(const io::sim::Program& program) const {
  MemberStats figures = idle_stats(static_cast<const MemberProgram&>(program).metrics());
  // A member ends unfinished requests after half a minute, or sooner if memory is short.
  if (has_unfinished_requests_ && context_.findings.exempt(Exemption::memory_waits_when_idle))
    figures.trouble.erase("lockstep_client_memory_waits_total");
  return figures;
}

std::unique_ptr<io::sim::Program> NodeRun::start_client(io::sim::Node& node, std::uint32_t client) {
  ClientSetting setting;
  setting.client = client;
  setting.machines = machines_;
  // When the membership changes, any machine may become a voter.
  const std::uint32_t servers = plan_.spares > 0 ? machines_of(plan_) : voters_of(plan_);
  for (std::uint32_t member = 0; member < servers; ++member) setting.servers.push_back(client_address(member));
  setting.request_timeout = client_timeout(plan_).value_or(kDefaultClientTimeout);
  for (const Broken& broken : plan_.broken) {
    if (broken.ailment != Ailment::undialled) setting.broken.insert(broken.member);
  }
  setting.library = library_of(plan_, client);
  return start_with(node, std::move(setting));
}

std::unique_ptr<io::sim::Program> NodeRun::start_with(io::sim::Node& node, ClientSetting setting) {
  const auto kind =
      std::find_if(kinds_.begin(), kinds_.end(), [&](const std::unique_ptr<ClientKind>& one) { return one->has(setting.client); });
  return (kind != kinds_.end() ? *kind : kinds_.back())->start(node, std::move(setting));
}

// The first tick may come immediately.
base::Duration NodeRun::election_timeout() const {
  return (shared_config_.election_timeout / shared_config_.heartbeat_interval - 1) * shared_config_.heartbeat_interval;
}

// A leader retains half of its log's limits. On a nearly full disk, the limit of bytes is four segments (core/replica/retention.cc).
std::optional<RecoveryRules> NodeRun::recovery_rules() const {
  const node::Tuning defaults;
  const std::uint64_t log_bytes_max = std::min(size_or(plan_, "kept_bytes_max", defaults.kept_bytes_max),
                                               4 * size_or(plan_, "log_segment_bytes", defaults.log_segment_bytes));
  return RecoveryRules{.heartbeat_interval = shared_config_.heartbeat_interval,
                       .election_timeout = shared_config_.election_timeout,
                       .retained_entries = size_or(plan_, "kept_entries_max", defaults.kept_entries_max) / 2,
                       .retained_bytes = log_bytes_max / 2,
                       .judges_clients = !plan_.sizes.contains("memory_limit_bytes"),
                       .request_timeout = shared_config_.request_timeout(),
                       .group_commit_interval = duration_of(size_or(plan_, "group_commit_interval_ns", 0))};
}

std::vector<std::string> NodeRun::store_files(base::StoreGeneration generation) const {
  return {"store-" + base::to_text(generation) + "/db"};
}

void NodeRun::at_end(Findings& /*findings*/) {
  for (const auto& kind : kinds_) kind->at_end(now());
  if (!may_postpone_upgrade()) upgrades_.check_finished(roster_, now());
}

std::map<std::string, std::uint64_t> NodeRun::counts() const {
  const RecordingCounts& recorded = context_.recorded;
  std::map<std::string, std::uint64_t> out = {
      {"taped_lives", recorded.lives}, {"taped_inputs", recorded.inputs}, {"taped_turns", recorded.turns}};
  if (renewals_.count() > 0) out["renewals"] = renewals_.count();
  for (const auto& kind : kinds_) kind->add_counts(out);
  return out;
}

void NodeRun::report_features(Findings& findings) const {
  std::map<std::string, std::uint64_t> all = counts();
  const auto is_change = [](const auto& count) {
    return count.first.starts_with("member_") && count.first.ends_with("_done") && count.second > 0;
  };
  findings.on_feature(Feature::membership, std::ranges::any_of(all, is_change));
  findings.on_feature(Feature::quota, plan_.sizes.contains(std::string(kQuotaSize)));
  findings.on_feature(Feature::archiver, all["archive_bases"] > 0);
  findings.on_feature(Feature::backup, all["backups"] > 0);
  findings.on_feature(Feature::renewal, renewals_.count() > 0);
  // These are reported where they happen.
  for (const Feature feature : {Feature::repair, Feature::restore, Feature::upgrade, Feature::rollback})
    findings.on_feature(feature, false);
}

void NodeRun::on_committed(const base::Entry& entry) {
  replay(entry);
  lockstep::FeatureLevel raised;
  const std::optional<std::string_view> raise = repairs_from_ ? std::nullopt : message_of(entry, node::kRaiseLevelCommand);
  if (raise && node::parse(raised, *raise) && node::Level{raised.level()} >= upgrades_.lowest_floor()) repairs_from_ = entry.id.index;
  renewals_.on_committed(entry);
  upgrades_.on_committed(entry, roster_, now());
  for (const auto& kind : kinds_) kind->on_committed(entry, now());
}

void NodeRun::on_state(base::LogIndex index, const base::Hash128& state) {
  for (const auto& kind : kinds_) kind->on_applied(index, state);
}

std::optional<SystemUnderTest::Waiting> NodeRun::first_waiting(std::optional<Waiting> (ClientKind::*waiting)() const) const {
  for (const auto& kind : kinds_) {
    if (std::optional<Waiting> found = ((*kind).*waiting)()) return found;
  }
  return std::nullopt;
}

}  // namespace sim
