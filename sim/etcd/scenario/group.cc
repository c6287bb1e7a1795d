#include "sim/etcd/scenario/group.h"

#include <optional>
#include <string>
#include <utility>

#include "core/etcd/server/server.h"
#include "sim/etcd/application/application_run.h"
#include "sim/etcd/auth/auth_clients.h"
#include "sim/etcd/auth/signed_tokens.h"
#include "sim/etcd/backup/backup_oracle.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/checks/round_requests.h"
#include "sim/etcd/checks/version_clients.h"
#include "sim/etcd/kv/bursts.h"
#include "sim/etcd/kv/inspection.h"
#include "sim/etcd/kv/kv_clients.h"
#include "sim/etcd/lease/lease_clients.h"
#include "sim/etcd/metrics/etcd_pages.h"
#include "sim/etcd/quota/etcd_space.h"
#include "sim/etcd/scenario/describer.h"
#include "sim/etcd/scenario/etcd_member.h"
#include "sim/etcd/scenario/running_servers.h"
#include "sim/etcd/sizes/quota_sizes.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/spans/etcd_spans.h"
#include "sim/etcd/watch/watch_clients.h"
#include "sim/exemptions.h"
#include "sim/features.h"
#include "sim/node/archive/archive_clients.h"
#include "sim/node/backup/backup_clients.h"
#include "sim/node/client/unfinished.h"
#include "sim/node/metrics/metrics_clients.h"
#include "sim/node/quota/quota_operators.h"
#include "sim/node/scenario/node_run.h"
#include "sim/node/sizes/sizes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class Group final : public NodeRun {
 public:
  Group(const Plan& plan, const GroupOptions& options, const ::etcd::ServerConfig& config, Findings& findings)
      : NodeRun(plan, config, feature_levels(), findings),
        options_(options),
        config_(config),
        oracle_(findings, options.stale_reads, options.application != nullptr ? Writers::foreign : Writers::workload),
        backups_(oracle_, options.stale_reads, findings) {
    if (plan.scenario == kLifeScenario) backups_.restore_twice();
    add_kind<WatchClients>(plan, oracle_, findings);
    LeaseClients& leases = add_kind<LeaseClients>(plan, config_, oracle_, findings);
    users_ = &add_kind<AuthClients>(plan, config_, oracle_, leases.oracle(), findings);
    add_operators();
    add_kind<QuotaOperators>(plan, oracle_.alarms(), space_, findings);
    add_kind<UnfinishedClients>(plan, UnfinishedPaths{"/etcdserverpb.KV/Put", "/v3/kv/put"});
    add_kind<BurstClients>(plan, oracle_);
    add_kind<BackupClients>(plan, backups_);
    add_kind<ArchiveClients>(plan, [this](const io::World& world) { return ::etcd::make_application(world, config_); }, findings);
    add_kind<VersionClients>(plan, oracle_, roster_, findings);
    add_kind<MetricsClients>(plan, oracle_.alarms(), pages_, roster_, findings);
    add_kind<RoundClients>(plan, round_requests());
    add_kind<MisuseClients>(plan, findings);
    spans_ = &add_kind<SpanClients>(plan, traced_etcd(oracle_), findings);
    add_kind<KvClients>(plan, options.clients_roam, running_, oracle_);
  }

  void use(Machines& machines) override {
    NodeRun::use(machines);
    oracle_.watch_damage([this, &machines] {
      for (std::uint32_t machine = 0; machine < machines_of(plan_); ++machine) {
        if (!machines.has_intact_store(machine)) return true;
      }
      return false;
    });
    if (application_ != nullptr) application_->use(machines);
  }
  void host(std::unique_ptr<ApplicationRun> application) { application_ = std::move(application); }
  KvOracle& oracle() { return oracle_; }

  RunDescriber* teller() override { return &describer_; }

  std::optional<RecoveryRules> recovery_rules() const override {
    std::optional<RecoveryRules> rules = NodeRun::recovery_rules();
    if (rules && config_.initial_corrupt_check) rules->initial_check_timeout = config_.request_timeout();
    return rules;
  }

  void at_end(Findings& findings) override {
    NodeRun::at_end(findings);
    if (application_ != nullptr) application_->at_end();
  }

  bool has_written_in_calm() const override { return application_ == nullptr || application_->has_written_in_calm(); }

  std::optional<Waiting> unanswered() const override {
    if (application_ != nullptr) {
      if (std::optional<Waiting> waiting = application_->unanswered()) return waiting;
    }
    return NodeRun::unanswered();
  }
  std::optional<Waiting> unchanged() const override {
    if (std::optional<Waiting> waiting = NodeRun::unchanged()) return waiting;
    return space_.uncompacted(config_.auto_compaction, revision_after_faults_);
  }

  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& node, std::uint32_t, MemberHost& host, Findings& findings) override {
    // With auto-compaction, a member may have compacted just before the end.
    const StoredRows::Removal removal = compacts_by_itself(plan_) ? StoredRows::Removal::under_way : StoredRows::Removal::over;
    if (removal == StoredRows::Removal::under_way) findings.exempt(Exemption::compacted_rows_remain);
    return std::make_unique<Inspection>(node, oracle_, removal, findings, host);
  }

  void report_features(Findings& findings) const override {
    NodeRun::report_features(findings);
    std::map<std::string, std::uint64_t> all = counts();
    findings.on_feature(sim::Feature::authentication, oracle_.users().was_enabled());
    findings.on_feature(sim::Feature::watches, all["watch_created"] > 0);
    findings.on_feature(sim::Feature::leases, all["lease_granted"] > 0);
    findings.on_feature(sim::Feature::locks, all["lease_locks"] + all["lease_lines"] > 0);
    findings.on_feature(sim::Feature::auto_compaction, compacts_by_itself(plan_) && oracle_.model().compacted() > 0);
  }

  std::map<std::string, std::uint64_t> counts() const override {
    const KvCounts& counts = oracle_.counts();
    std::map<std::string, std::uint64_t> out = NodeRun::counts();
    out.insert({{"sent", counts.sent},
                {"acknowledged", counts.acknowledged},
                {"refused", counts.refused},
                {"unknown", counts.unknown},
                {"resolved", counts.resolved}});
    if (application_ != nullptr) {
      out.erase("resolved");  // the oracle cannot identify writes that have no unique value
      application_->add_counts(out);
    }
    if (counts.invalid > 0) out["invalid"] = counts.invalid;
    return out;
  }

 private:
  std::unique_ptr<MemberSetup> set_up(std::uint32_t member, const node::Config& own, std::uint32_t /*level*/) override {
    ::etcd::ServerConfig config = config_;
    static_cast<node::Config&>(config) = own;
    config.tuning.peer.further_fields = further_fields_of(plan_, member);
    config.tracing = spans_->tracing_of(member);
    config.has_profiles = true;
    if (users_->has_any()) {
      config.auth.bcrypt_cost = 4;  // the minimum
      config.auth.has_users_of_certificates = true;
    }
    return set_up_etcd(std::move(config), member, running_, users_->has_any() ? users_ : nullptr);
  }

  std::unique_ptr<io::sim::Program> start_with(io::sim::Node& node, ClientSetting setting) override {
    if (application_ != nullptr) return application_->start(node, setting.client, std::move(setting.servers), setting.request_timeout);
    setting.speaks_gzip = speaks_gzip(plan_, setting.client);
    setting.listener = describer_.listener();
    return NodeRun::start_with(node, std::move(setting));
  }

  void replay(const base::Entry& entry) override {
    oracle_.on_committed(entry);
    if (now() < plan_.faults_until) revision_after_faults_ = oracle_.model().revision();
  }

  const GroupOptions options_;
  const ::etcd::ServerConfig config_;  // the settings that all members share
  KvOracle oracle_;
  BackupOracle backups_;
  EtcdSpace space_{oracle_};
  EtcdPages pages_{oracle_, size_or(plan_, kOldClusterSize, 0) > 0};
  EtcdDescriber describer_{oracle_, options_.application};
  RunningServers running_;
  std::int64_t revision_after_faults_ = 1;
  AuthClients* users_ = nullptr;                 // one of the kinds
  SpanClients* spans_ = nullptr;                 // one of the kinds
  std::unique_ptr<ApplicationRun> application_;  // null: the clients are those of the workload
};

}  // namespace

base::Result<std::unique_ptr<SystemUnderTest>> make_group(const Plan& plan, const GroupOptions& options, Findings& findings) {
  ::etcd::ServerConfig config;
  prepare_members(plan, config, config.tuning);
  if (base::Status known = use_sizes(plan, config); !known) return base::fail(known.error());
  config.auth.tokens = make_signer(static_cast<Signing>(signing_of(plan)), config.auth.token_ttl);
  auto group = std::make_unique<Group>(plan, options, config, findings);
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
