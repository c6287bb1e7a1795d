#include "sim/service/scenario/divergence.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/api/kv.pb.h"
#include "core/node/level_list.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/parse.h"
#include "core/node/server/server.h"
#include "core/service/backup/backup_file.h"
#include "core/service/server/application.h"
#include "core/service/state/machine.h"
#include "lockstep/service.h"
#include "sim/addresses.h"
#include "sim/alarms.h"
#include "sim/exemptions.h"
#include "sim/node/archive/archive_oracle.h"
#include "sim/node/client/caller.h"
#include "sim/oracles/state_oracle.h"
#include "sim/plan/swarm.h"
#include "sim/service/model/workload.h"
#include "sim/service/operators/copy_taker.h"
#include "sim/service/oracles/backups.h"
#include "sim/service/oracles/crash_oracle.h"

namespace sim::service::inline lockstep_internal {

namespace {

// The sizes of a plan.
constexpr const char* kDivergedCount = "diverged_members";  // the first ones; not 0: the cluster begins below feature level 23
constexpr const char* kUpgradeAfter = "upgrade_after_writes";
constexpr const char* kSlowHandler = "slow_handler_ms";
constexpr const char* kRepairsDivergence = "repairs_divergence";
constexpr const char* kTakesCopies = "takes_copies";  // with a second client
constexpr const char* kArchiverDelay = "archiver_delay_ms";
constexpr const char* kBaseInterval = "base_interval_s";

// The cluster has had time to find the divergence after the faults, and the archiver to take a base.
constexpr base::Duration kCopiesEnd = std::chrono::seconds(45);

// It borrows the name and the messages of a service that every simulator links.
class Payments final : public lockstep::Service {
 public:
  Payments(bool loses_row, std::uint64_t salt, std::function<void()> on_audit)
      : Service("etcdserverpb.KV"), loses_row_(loses_row), salt_(salt), on_audit_(std::move(on_audit)) {
    method("Put", &Payments::put);
  }

 private:
  etcdserverpb::PutResponse put(lockstep::Write& at, const etcdserverpb::PutRequest& request) {
    if (request.key() == "audit") on_audit_();
    if (request.key() == "payment" && !loses_row_) rows_.put("receipt", at.index);
    if (!rows_.contains(request.key())) rows_.put(request.key(), at.index + salt_);
    etcdserverpb::PutResponse response;
    response.mutable_prev_kv()->set_value(lockstep::detail::encode(rows_.get(request.key()).value_or(0)));
    return response;
  }

  const bool loses_row_;
  const std::uint64_t salt_;
  const std::function<void()> on_audit_;
  lockstep::Table<std::string, std::uint64_t> rows_{this, "rows"};
};

struct Divergence {
  std::uint64_t size(const char* name) const { return plan.sizes.contains(name) ? plan.sizes.at(name) : 0; }
  // `who` has seen that row. Below feature level 23 the rows of members may differ.
  void check_value(const std::string& who, const std::string& key, std::string_view value) {
    if (size(kDivergedCount) > 0 || values.try_emplace(key, value).first->second == value) return;
    findings.safety(StateOracle::kName, who + " has another value of an acknowledged row (" + key + ")");
  }

  const Plan& plan;
  Findings& findings;
  Machines* machines = nullptr;
  bool is_upgraded = false;
  std::uint64_t process_count = 0;
  std::map<std::string, std::string> values = {};  // as a member or the client has first seen them
  std::set<base::Term> terms = {};                 // of the applied entries
  Counts counts = {};

  // These are for runs with copies.
  std::map<std::uint32_t, base::LogIndex> alarmed_from = {};  // the members that the CORRUPT alarm concerns
  std::map<base::LogIndex, base::Hash128> sound_states = {};
  std::optional<std::map<std::string, std::string>> archive = {};
};

// Only a diverged member's backup has the payment without its receipt.
void check_backup(Divergence& run, std::uint32_t member, const std::string& bytes) {
  struct Keys final : node::RowConsumer {
    base::Status take(const sqlite::RowView& row) override {
      if (row.bucket == sqlite::Bucket::key) found.emplace(::service::decode_row(row.value)->key);
      return {};
    }
    std::set<std::string> found;
  } keys;
  base::MemorySource source(bytes);
  const base::Result<::service::BackupFile> file = ::service::BackupFile::open(source);
  if (!file || !file->visit(keys)) return run.findings.safety(ServiceBackups::kName, "a backup cannot be read");

  ++run.counts[file->summary().may_be_corrupt ? "backups_marked" : "backups"];
  if (file->summary().may_be_corrupt || !keys.found.contains("payment") || keys.found.contains("receipt")) return;
  const bool precedes_alarm = !run.alarmed_from.contains(member) || file->summary().applied < run.alarmed_from.at(member);
  if (precedes_alarm && run.findings.exempt(Exemption::backup_before_alarm)) return;
  run.findings.safety(ServiceBackups::kName,
                      "member " + member_name(member) + " has the CORRUPT alarm, but its backup lacks a row without saying so");
}

// Returns what is wrong with a restore to a base or to the archive's end, or an empty string.
std::string check_archive(Divergence& run) {
  const MakeApplication make = [](const io::World& world) {
    return ::service::make_application(world, std::make_unique<Payments>(false, 0, [] {}), {});
  };
  const auto is_sound = [&run](const ArchivedState& state) {
    const auto sound = run.sound_states.find(state.index);
    return sound != run.sound_states.end() && sound->second == state.hash;
  };
  if (!std::ranges::all_of(confirmed_bases(*run.archive, make), is_sound)) return "the archive confirms the base of a diverged member";

  const base::Result<ArchivedState> end = state_at_end(*run.archive, std::nullopt, make);
  if (end && !end->is_in_doubt) {
    ++run.counts["archives_restored"];
    return is_sound(*end) ? "" : "the archive restores the state of a diverged member";
  }
  if (run.alarmed_from.size() == run.plan.members && run.findings.exempt(Exemption::archive_without_sound_member)) return {};
  return "the archive cannot be restored although most members are sound (" + (end ? "its base is in doubt" : end.error().detail) + ")";
}

// Simulated time stands still within a turn. This clock lets a handler seem to take some.
class SlowClock final : public io::Clock {
 public:
  explicit SlowClock(io::Clock& clock) : clock_(clock) {}
  void spend(base::Duration time) { busy_until_ = moment() + time; }

  base::Instant now() const override { return clock_.now(); }
  base::WallTime wall_now() const override { return clock_.wall_now(); }
  base::Instant moment() const override { return std::max(now(), busy_until_); }
  void arm(io::Timer& timer, base::Instant at) override { clock_.arm(timer, at); }

 private:
  void disarm(io::Timer& timer) override { timer.disarm(); }

  io::Clock& clock_;
  base::Instant busy_until_;
};

// It keeps its events from the engine's oracles.
class DivergenceMember final : public io::sim::Program, io::Observer, node::ServerListener {
 public:
  DivergenceMember(io::sim::Node& node, std::uint32_t member, Divergence& run, MemberHost& host)
      : node_(node),
        run_(run),
        member_(member),
        host_(host),
        observer_(node.world().observer),
        clock_(node.world().clock),
        world_{clock_, node.world().loop, node.world().disk, node.world().network, node.world().random, node.world().workers, *this},
        server_(world_, make_application(), *this) {
    server_.start();
  }
  void check_invariants() const override { server_.check_invariants(); }

 private:
  bool is_sound() const { return member_ >= run_.size(kDivergedCount); }

  std::unique_ptr<node::Application> make_application() {
    ::service::Options options;
    node::Config& config = options.config;
    config.name = member_name(member_);
    config.listen_client = {client_address(member_)};
    config.listen_peer = {peer_address(member_)};
    config.advertise_client_urls = {client_url(member_)};
    config.initial_advertise_peer_urls = {peer_url(member_)};
    config.initial_cluster.clear();
    for (std::uint32_t one = 0; one < run_.plan.members; ++one) config.initial_cluster.push_back({member_name(one), {peer_url(one)}});
    config.election_timeout = std::chrono::milliseconds(500);
    const bool is_old = run_.size(kDivergedCount) > 0 && !run_.is_upgraded;
    if (is_old) config.understood_level = node::Level::release_0_6;
    config.has_log_api = run_.size(kTakesCopies) > 0;
    if (run_.size(kRepairsDivergence) > 0) config.self_repair = node::RepairMode::store;
    options.tuning.log_segment_bytes = 64U << 10U;
    options.on_change = [this](const std::string& table, std::string_view key, std::optional<std::string_view> value) {
      if (table == "rows" && key != "receipt") run_.check_value("member " + member_name(member_), std::string(key), value.value_or(""));
    };
    options.is_admin_peer = may_be_operator;

    const std::uint64_t salt = run_.size(kDivergedCount) > 0 ? 0 : ++run_.process_count << 32U;
    auto payments = std::make_unique<Payments>(!is_sound(), salt, [this] { audit(); });
    std::unique_ptr<node::Application> application = ::service::make_application(world_, std::move(payments), std::move(options));
    machine_ = static_cast<const ::service::Machine*>(&application->machine());
    return application;
  }

  void audit() {
    const base::Duration time = std::chrono::milliseconds(run_.size(kSlowHandler));
    if (time == base::Duration()) return;
    ++run_.counts["slow_handler_runs"];
    clock_.spend(time);
    node_.host().spend(time);
  }

  void on_event(const io::Event& event) override {
    const bool is_installed = std::holds_alternative<io::Installed>(event);
    if (is_installed) ++run_.counts["snapshots_installed"];
    if (!is_installed && !std::holds_alternative<io::Applied>(event)) return;
    if (node::may_be_corrupt(*machine_)) run_.alarmed_from.try_emplace(member_, machine_->applied());
    if (run_.size(kDivergedCount) == 0 && !run_.alarmed_from.empty())
      run_.findings.safety(StateOracle::kName, "a handler that computes differently has raised the CORRUPT alarm");
    run_.terms.insert(machine_->backend().applied_term());
    const bool lacks_receipt = machine_->tables().contains(0, "payment") && !machine_->tables().contains(0, "receipt");
    if (machine_->state().logs_outcomes() && run_.size(kDivergedCount) > 0) {
      run_.counts["upgrades_after_repairs"] = 1;
      if (lacks_receipt)
        run_.findings.safety(StateOracle::kName, "the feature level has risen although member " + member_name(member_) + " has diverged");
    }
    if (!is_sound()) return;

    run_.sound_states[machine_->applied()] = machine_->state_hash();
    if (lacks_receipt) {
      run_.findings.safety(StateOracle::kName,
                           "member " + member_name(member_) + " was sound, and has taken the state of a diverged member");
    }
  }
  void reached(base::Mark mark) override { observer_.reached(mark); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    observer_.log(level, message, fields);
  }

  void on_ready() override { host_.on_ready(); }
  void on_failed(const base::Error& error) override { host_.on_failed(error); }
  void on_restart_needed() override { host_.on_restart_needed(); }

  io::sim::Node& node_;
  Divergence& run_;
  const std::uint32_t member_;
  MemberHost& host_;
  io::Observer& observer_;
  SlowClock clock_;
  const io::World world_;
  const ::service::Machine* machine_ = nullptr;  // the server's
  node::Server server_;
};

// It repeats each write until that is acknowledged, and also plays the operator.
class DivergenceClient final : public io::sim::Program {
 public:
  DivergenceClient(io::sim::Node& node, Divergence& run, std::vector<io::Address> members)
      : run_(run),
        alarms_(node.world().clock),
        caller_(node.world(), {std::move(members), run.plan.faults_until, {}, "divergence-server", "divergence-next-server"},
                std::chrono::seconds(1) + 2 * std::chrono::milliseconds(run.size(kSlowHandler))) {
    write();
    alarms_.after(run.plan.faults_until - std::chrono::milliseconds(1), [this] { is_late_ = true; });
    if (run_.size(kTakesCopies) == 0) alarms_.after(run.plan.faults_until + std::chrono::seconds(5), [this] { is_over_ = true; });
  }

 private:
  void write() {
    etcdserverpb::PutRequest request;
    const std::string key = acknowledged_ == 0 ? "payment" : acknowledged_ % 4 == 0 ? "audit" : std::to_string(acknowledged_);
    request.set_key(key);
    caller_.ask("/etcdserverpb.KV/Put", request.SerializeAsString(), [this, key](const rpc::Status& status, std::string_view bytes) {
      if (etcdserverpb::PutResponse response; status.code == rpc::StatusCode::ok && node::parse(response, bytes)) {
        run_.check_value("the client", key, response.prev_kv().value());
        if (++acknowledged_ == run_.size(kUpgradeAfter)) upgrade();
      }
      if (!is_over_ && !run_.archive) alarms_.after(std::chrono::milliseconds(30), [this] { write(); });
    });
  }

  void upgrade() {
    if (is_late_) return;
    run_.is_upgraded = true;
    for (std::uint32_t member = 0; member < run_.plan.members; ++member) run_.machines->restart(member);
  }

  Divergence& run_;
  Alarms alarms_;
  Caller caller_;
  std::uint64_t acknowledged_ = 0;
  bool is_late_ = false;  // the faults have ended, and no member may restart
  bool is_over_ = false;
};

class DivergenceRun final : public SystemUnderTest {
 public:
  DivergenceRun(const Plan& plan, Findings& findings) : run_{plan, findings} {}

  void use(Machines& machines) override { run_.machines = &machines; }
  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    return std::make_unique<DivergenceMember>(node, member, run_, host);
  }
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t client) override {
    std::vector<io::Address> members;
    members.reserve(run_.plan.members);
    for (std::uint32_t member = 0; member < run_.plan.members; ++member) members.push_back(client_address(member));
    if (client == 0) return std::make_unique<DivergenceClient>(node, run_, std::move(members));
    CopyPlan copies{std::move(members),
                    std::chrono::milliseconds(run_.size(kArchiverDelay)),
                    std::chrono::seconds(run_.size(kBaseInterval) % 60),
                    kCopiesEnd,
                    [this](std::uint32_t member, const std::string& bytes) { check_backup(run_, member, bytes); },
                    [this](std::map<std::string, std::string> files) { run_.archive = std::move(files); }};
    return std::make_unique<CopyTaker>(node, std::move(copies));
  }
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& /*node*/, std::uint32_t /*member*/, MemberHost& host,
                                                     Findings& /*findings*/) override {
    host.on_ready();
    return std::make_unique<io::sim::Program>();
  }
  std::optional<Waiting> unanswered() const override {
    if (run_.size(kTakesCopies) > 0 && !run_.archive) return Waiting{"the archiver has not stopped"};
    return std::nullopt;
  }
  void at_end(Findings& findings) override {
    if (const std::string wrong = run_.archive ? check_archive(run_) : ""; !wrong.empty()) findings.safety(ArchiveOracle::kName, wrong);
    if (run_.size(kSlowHandler) > 0 && run_.plan.actions.empty() && run_.terms.size() > run_.plan.members + 1)
      findings.safety(CrashOracle::kName, "a slow handler has cost more elections than the cluster has members");
  }

  bool reports_raft_events() const override { return false; }
  CommittedListener* committed_listener() override { return nullptr; }
  std::vector<std::string> store_files(base::StoreGeneration /*generation*/) const override { return {}; }
  std::string store_wal_file(base::StoreGeneration /*generation*/) const override { return {}; }
  Counts counts() const override { return run_.counts; }

 private:
  Divergence run_;
};

class DivergenceScenario final : public Scenario {
 public:
  std::string_view name() const override { return "divergence"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = decisions.below("divergence-has-five", {}, 3) == 0 ? 5 : 3;
    plan.faults_until = std::chrono::seconds(20);
    plan.duration = std::chrono::seconds(50);
    if (decisions.below(kRepairsDivergence, {}, 2) > 0) plan.sizes[kRepairsDivergence] = 1;
    enum class Kind : std::uint8_t { differs, slow, upgrade, copies };
    const auto kind = static_cast<Kind>(decisions.below("divergence-run", {}, 4));
    if (kind == Kind::slow) {
      plan.sizes[kSlowHandler] = 1000 + decisions.below(kSlowHandler, {}, 1000);
      return plan;
    }
    if (kind != Kind::differs) plan.sizes[kDivergedCount] = 1 + decisions.below(kDivergedCount, {}, plan.members / 2);
    if (kind == Kind::upgrade) plan.sizes[kUpgradeAfter] = 1 + decisions.below(kUpgradeAfter, {}, 100);
    if (kind == Kind::copies) {
      plan.clients = 2;
      plan.sizes[kTakesCopies] = 1;
      plan.sizes[kArchiverDelay] = 1 + decisions.below(kArchiverDelay, {}, 8000);
      if (decisions.below(kBaseInterval, {}, 2) == 0) plan.sizes[kBaseInterval] = 2;
    }

    constexpr std::array kKinds = {ActionKind::power_loss, ActionKind::process_kill, ActionKind::pause, ActionKind::partition};
    for (auto id = static_cast<std::uint32_t>(decisions.below("divergence-faults", {}, 12)); id > 0; --id) {
      Action action{.id = id, .kind = kKinds.at(decisions.below("divergence-kind", {id}, kKinds.size()))};
      action.at = decisions.between("divergence-at", {id}, std::chrono::seconds(1), plan.faults_until);
      action.lasting = decisions.between("divergence-lasting", {id}, std::chrono::milliseconds(1), std::chrono::seconds(3));
      action.member = static_cast<std::uint32_t>(decisions.below("divergence-victim", {id}, plan.members));
      plan.actions.push_back(action);
    }
    sort_by_time(plan.actions);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    const Divergence run{plan, findings};
    if (2 * run.size(kDivergedCount) >= plan.members || plan.clients != 1 + run.size(kTakesCopies) || run.size(kArchiverDelay) > 20'000) {
      return base::fail(base::Code::invalid,
                        "the scenario `divergence` needs a majority that has not diverged, and one client, or two for copies");
    }
    return std::make_unique<DivergenceRun>(plan, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_divergence() { return std::make_unique<DivergenceScenario>(); }

}  // namespace sim::service
