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
#include "core/node/maintenance/corrupt_alarm.h"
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
#include "sim/plan/swarm.h"
#include "sim/service/model/workload.h"
#include "sim/service/operators/copy_taker.h"
#include "sim/service/oracles/backups.h"
#include "sim/service/oracles/crash_oracle.h"

namespace sim::service::inline lockstep_internal {

namespace {

// The sizes of a plan.
constexpr const char* kDivergedCount = "diverged_members";  // the first ones
constexpr const char* kCrashesSound = "crashes_sound_members";
constexpr const char* kRepairsDivergence = "repairs_divergence";
constexpr const char* kWritesBetween = "writes_before_crash";
constexpr const char* kTakesCopies = "takes_copies";  // with a second client
constexpr const char* kArchiverDelay = "archiver_delay_ms";
constexpr const char* kBaseInterval = "base_interval_s";

// The cluster has had time to find the divergence after the faults, and the archiver to take a base.
constexpr base::Duration kCopiesEnd = std::chrono::seconds(45);

// It borrows the name and the messages of a service that every simulator links.
class Payments final : public lockstep::Service {
 public:
  Payments(bool loses_row, std::function<void(bool has_row)> on_audit)
      : Service("etcdserverpb.KV"), loses_row_(loses_row), on_audit_(std::move(on_audit)) {
    method("Put", &Payments::put);
  }

 private:
  etcdserverpb::PutResponse put(lockstep::Write& at, const etcdserverpb::PutRequest& request) {
    if (request.key() == "audit") on_audit_(rows_.contains("receipt"));
    if (request.key() == "payment" && !loses_row_) rows_.put("receipt", at.index);
    rows_.put(request.key(), at.index);
    return {};
  }

  const bool loses_row_;
  const std::function<void(bool has_row)> on_audit_;
  lockstep::Table<std::string, std::uint64_t> rows_{this, "rows"};
};

struct Divergence {
  std::uint64_t size(const char* name) const { return plan.sizes.contains(name) ? plan.sizes.at(name) : 0; }

  const Plan& plan;
  Findings& findings;
  Machines* machines = nullptr;
  bool is_fixed = false;
  std::map<std::uint32_t, base::LogIndex> blocked = {};  // the sound members, and their entries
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
    return ::service::make_application(world, std::make_unique<Payments>(false, [](bool /*has_row*/) {}), {});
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

struct LastRecord final : ::service::HandlerWatch {
  void enter(const ::service::RunningHandler& handler) override { record = *handler.record; }
  void leave() override {}
  ::service::CrashRecord record;
};

// It keeps its events from the engine's oracles.
class DivergenceMember final : public io::sim::Program, io::Observer, node::ServerListener {
 public:
  DivergenceMember(const io::World& machine, std::uint32_t member, Divergence& run, MemberHost& host)
      : run_(run),
        member_(member),
        host_(host),
        observer_(machine.observer),
        world_{machine.clock, machine.loop, machine.disk, machine.network, machine.random, machine.workers, *this},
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
    config.build = is_fixed_ ? "fixed" : "faulty";
    config.has_log_api = run_.size(kTakesCopies) > 0;
    if (run_.size(kRepairsDivergence) > 0) config.self_repair = node::RepairMode::store;
    options.tuning.log_segment_bytes = 64U << 10U;
    options.handler_watch = watch_;
    options.is_admin_peer = may_be_operator;

    auto payments = std::make_unique<Payments>(!is_sound() && !is_fixed_, [this](bool has_row) { audit(has_row); });
    std::unique_ptr<node::Application> application = ::service::make_application(world_, std::move(payments), std::move(options));
    machine_ = static_cast<const ::service::Machine*>(&application->machine());
    return application;
  }

  void audit(bool has_row) {
    if (is_fixed_ || run_.size(kTakesCopies) > 0 || has_row != (run_.size(kCrashesSound) > 0) || std::exchange(is_dead_, true)) return;
    ++run_.counts[is_sound() ? "crashes_of_sound_members" : "crashes_of_diverged_members"];
    if (write_crash_record(world_.disk, watch_->record) && is_sound()) run_.blocked[member_] = watch_->record.entry;
    run_.machines->crash_handler(member_);
  }

  void on_event(const io::Event& event) override {
    const bool is_installed = std::holds_alternative<io::Installed>(event);
    if (is_installed) ++run_.counts["snapshots_installed"];
    if (is_dead_ || (!is_installed && !std::holds_alternative<io::Applied>(event))) return;
    if (node::may_be_corrupt(*machine_)) run_.alarmed_from.try_emplace(member_, machine_->applied());
    if (!is_sound()) return;

    run_.sound_states[machine_->applied()] = machine_->state_hash();
    if (run_.blocked.contains(member_) && machine_->applied() >= run_.blocked[member_]) run_.blocked.erase(member_);
    if (machine_->tables().contains(0, "payment") && !machine_->tables().contains(0, "receipt")) {
      run_.findings.safety(CrashOracle::kName,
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

  Divergence& run_;
  const std::uint32_t member_;
  const bool is_fixed_ = run_.is_fixed;
  bool is_dead_ = false;
  MemberHost& host_;
  io::Observer& observer_;
  const io::World world_;
  const std::shared_ptr<LastRecord> watch_ = std::make_shared<LastRecord>();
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
                std::chrono::seconds(1)) {
    write();
    if (run_.size(kTakesCopies) > 0) return;
    alarms_.after(run.plan.faults_until - std::chrono::milliseconds(1), [this] {
      run_.is_fixed = true;
      for (std::uint32_t member = 0; member < run_.plan.members; ++member) run_.machines->restart(member);
    });
  }

 private:
  void write() {
    etcdserverpb::PutRequest request;
    request.set_key(acknowledged_ == 0 ? "payment" : acknowledged_ == 1 + run_.size(kWritesBetween) ? "audit" : "other");
    caller_.ask("/etcdserverpb.KV/Put", request.SerializeAsString(), [this](const rpc::Status& status, std::string_view /*response*/) {
      if (status.code == rpc::StatusCode::ok) ++acknowledged_;
      if (!run_.is_fixed && !run_.archive) alarms_.after(std::chrono::milliseconds(30), [this] { write(); });
    });
  }

  Divergence& run_;
  Alarms alarms_;
  Caller caller_;
  std::uint64_t acknowledged_ = 0;
};

class DivergenceRun final : public SystemUnderTest {
 public:
  DivergenceRun(const Plan& plan, Findings& findings) : run_{plan, findings} {}

  void use(Machines& machines) override { run_.machines = &machines; }
  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    return std::make_unique<DivergenceMember>(node.world(), member, run_, host);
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
    if (run_.blocked.empty()) return std::nullopt;
    return Waiting{"member " + member_name(run_.blocked.begin()->first) + " is still blocked with a fixed build"};
  }
  void at_end(Findings& findings) override {
    if (const std::string wrong = run_.archive ? check_archive(run_) : ""; !wrong.empty()) findings.safety(ArchiveOracle::kName, wrong);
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
    plan.sizes[kDivergedCount] = 1 + decisions.below(kDivergedCount, {}, plan.members / 2);
    plan.sizes[kWritesBetween] = 1 + decisions.below(kWritesBetween, {}, 100);
    if (decisions.below(kCrashesSound, {}, 4) > 0) plan.sizes[kCrashesSound] = 1;
    if (decisions.below(kRepairsDivergence, {}, 2) > 0) plan.sizes[kRepairsDivergence] = 1;
    if (decisions.below(kTakesCopies, {}, 3) == 0) {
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
