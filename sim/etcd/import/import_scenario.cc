#include "sim/etcd/import/import_scenario.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/etcd/import/directory_switch.h"
#include "core/etcd/import/import.h"
#include "core/etcd/server/server.h"
#include "core/rpc/client.h"
#include "io/forwarding_disk.h"
#include "sim/addresses.h"
#include "sim/etcd/import/import_oracle.h"
#include "sim/etcd/import/step_faults.h"
#include "sim/plan/swarm.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The size that says when the operator replaces etcd on the first member. The others are replaced at once.
constexpr const char* kEtcdRunsUntil = "etcd_runs_until_ms";

// The devices of a member's process. As in the daemon, listings omit the directory of etcd's WAL files.
class ImportDevices final : private io::ForwardingDisk, private io::Observer {
 public:
  ImportDevices(io::sim::Node& node, std::uint32_t member, StepFaults& faults, ImportOracle& oracle)
      : ForwardingDisk(node.world().disk),
        node_(node),
        member_(member),
        faults_(faults),
        oracle_(oracle),
        machine_(node.world()),
        world_{machine_.clock, machine_.loop, *this, machine_.network, machine_.random, machine_.workers, *this} {}
  const io::World& world() const { return world_; }

  bool is_importing = false;

 private:
  base::Status step() { return is_importing ? faults_.before_step(node_, member_, steps_++) : base::Status(); }

  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override {
    if (base::Status status = step(); !status) return base::fail(status.error());
    return ForwardingDisk::open_page_file(path, mode);
  }
  base::Status create_directory(std::string_view path) override {
    if (path == ::etcd::kUnfinishedImport) faults_.on_switch(node_, member_);
    const base::Status status = step();
    return status ? ForwardingDisk::create_directory(path) : status;
  }
  base::Status rename(std::string_view from, std::string_view to) override {
    const base::Status status = step();
    return status ? ForwardingDisk::rename(from, to) : status;
  }
  base::Status remove(std::string_view path) override {
    const base::Status status = step();
    return status ? ForwardingDisk::remove(path) : status;
  }
  base::Status sync_directory(std::string_view path) override {
    const base::Status status = step();
    return status ? ForwardingDisk::sync_directory(path) : status;
  }
  base::Result<std::vector<std::string>> list(std::string_view directory) override {
    base::Result<std::vector<std::string>> names = ForwardingDisk::list(directory);
    if (names) std::erase(*names, ::etcd::kWalBeforeImport);
    return names;
  }
  void on_event(const io::Event& /*event*/) override {}  // see SystemUnderTest::reports_raft_events()
  void reached(base::Mark mark) override { machine_.observer.reached(mark); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    machine_.observer.log(level, message, fields);
    if (!message.starts_with("a member's etcd database is not imported")) return;
    for (std::uint32_t member = 0; member < kMembersMax; ++member) {
      if (std::get<std::string_view>(fields.front().value) == base::to_text(stopped_member_id(member))) oracle_.on_rejected(member);
    }
  }

  io::sim::Node& node_;
  const std::uint32_t member_;
  StepFaults& faults_;
  ImportOracle& oracle_;
  std::uint64_t steps_ = 0;
  const io::World& machine_;
  const io::World world_;
};

// Does what lockstepd does: it imports if there is something to import, and then runs the server.
class ImportingMember final : public io::sim::Program, private io::Completion, private node::RestoreTimeouts, private node::ServerListener {
 public:
  ImportingMember(io::sim::Node& node, std::uint32_t member, ::etcd::ServerConfig config, bool has_wal_directory, base::Duration delay,
                  MemberHost& host, StepFaults& faults, ImportOracle& oracle)
      : devices_(node, member, faults, oracle),
        member_(member),
        config_(std::move(config)),
        etcd_wal_(has_wal_directory ? "wal" : "member/wal"),
        host_(host),
        oracle_(oracle) {
    world().clock.arm(timer_, world().clock.now() + delay);
  }
  ImportingMember(const ImportingMember&) = delete;
  ImportingMember& operator=(const ImportingMember&) = delete;

 private:
  const io::World& world() const { return devices_.world(); }

  void on_timer() {
    import_.reset();
    if (has_refused_) return;
    bool is_needed = false;
    for (const std::string_view path : {::etcd::kEtcdDatabase, ::etcd::kUnfinishedImport}) {
      const base::Result<bool> exists = world().disk.exists(path);
      if (!exists) return host_.on_failed(exists.error());
      is_needed |= *exists;
    }
    devices_.is_importing = is_needed;
    node::ServerListener& listener = *this;
    if (!is_needed) return server_.emplace(world(), config_, listener).start();
    node::RestoreTimeouts& timeouts = *this;
    io::Completion& done = *this;
    import_.emplace(world(), ::etcd::ImportDisks{world().disk, world().disk, etcd_wal_}, config_, timeouts, done).start();
  }
  void complete(base::Status status) override { status ? world().clock.arm(timer_, world().clock.now()) : on_failed(status.error()); }
  bool is_over() override { return false; }
  void on_ready() override { host_.on_ready(); }
  // The engine does not know what is wrong with etcd's files, so the oracle judges the errors that blame data.
  void on_failed(const base::Error& error) override {
    if (error.code != base::Code::damaged && error.code != base::Code::invalid) return host_.on_failed(error);
    if (oracle_.on_refused(member_, error.detail)) return host_.on_failed({base::Code::unavailable, error.detail});
    world().observer.log(io::Level::error, error.detail);
    has_refused_ = true;
    world().clock.arm(timer_, world().clock.now());
  }

  ImportDevices devices_;
  const std::uint32_t member_;
  const ::etcd::ServerConfig config_;
  const std::string etcd_wal_;
  MemberHost& host_;
  ImportOracle& oracle_;
  bool has_refused_ = false;  // it then does nothing more
  std::optional<::etcd::Import> import_;
  std::optional<::etcd::Server> server_;
  io::Timer timer_{[this] { on_timer(); }};
};

// Sends each member in turn a serializable read, a write and a linearizable read.
class ImportClient final : public io::sim::Program, private rpc::ClientCall {
 public:
  // `verified` gets each member that has served a current read after the faults.
  ImportClient(io::sim::Node& node, const Plan& plan, ImportOracle& oracle, std::set<std::uint32_t>& verified)
      : node_(node), plan_(plan), oracle_(oracle), verified_(verified) {
    on_timer();
  }
  ImportClient(const ImportClient&) = delete;
  ImportClient& operator=(const ImportClient&) = delete;

 private:
  std::uint32_t member() const { return count_ / 3 % plan_.members; }
  bool is_write() const { return count_ % 3 == 1; }
  bool is_linearizable() const { return count_ % 3 == 2; }
  std::string key() const { return std::string(ImportOracle::kNewKeyPrefix) + std::to_string(count_); }

  void on_timer() {
    etcdserverpb::PutRequest put;
    put.set_key(key());
    etcdserverpb::RangeRequest range;
    range.set_key("a");
    range.set_range_end("z");
    range.set_serializable(!is_linearizable());
    rpc::CallOptions options;
    options.deadline = node_.world().clock.now() + milliseconds(300);
    channel_.emplace(node_.world(), client_address(member()), rpc::ChannelOptions(), nullptr);
    if (is_write()) channel_->unary("/etcdserverpb.KV/Put", put.SerializeAsString(), options, *this);
    else channel_->unary("/etcdserverpb.KV/Range", range.SerializeAsString(), options, *this);
  }
  void on_message(std::string_view message) override {
    if (is_write()) return oracle_.on_acknowledged(key());
    etcdserverpb::RangeResponse response;
    static_cast<void>(response.ParseFromString(std::string(message)));  // the oracle reports an empty response
    oracle_.on_range(member(), response, is_linearizable());
    const bool is_learner = member() >= voters_of(plan_);  // it serves only serializable reads
    if ((is_linearizable() || is_learner) && node_.host().now().since_start() > plan_.faults_until) verified_.insert(member());
  }
  void on_status(const rpc::Status& /*status*/) override {
    ++count_;
    if (verified_.size() < plan_.members) node_.world().clock.arm(timer_, node_.world().clock.now() + milliseconds(20));
  }

  io::sim::Node& node_;
  const Plan& plan_;
  ImportOracle& oracle_;
  std::set<std::uint32_t>& verified_;
  std::uint32_t count_ = 0;
  std::optional<rpc::Channel> channel_;
  io::Timer timer_{[this] { on_timer(); }};
};

class ImportRun final : public SystemUnderTest {
 public:
  ImportRun(const Plan& plan, Findings& findings)
      : plan_(plan),
        etcd_(draw_stopped_etcd(plan)),
        oracle_(etcd_, findings),
        step_faults_(plan, etcd_, oracle_),
        etcd_runs_until_(milliseconds(size_of(plan, kEtcdRunsUntil))) {}

  std::vector<io::sim::StoredFile> initial_files(std::uint32_t member) const override {
    std::vector<io::sim::StoredFile> files = {{"member", {}}, {"member/snap", {}}, {etcd_.has_wal_directory ? "wal" : "member/wal", {}}};
    for (const auto& [path, bytes] : etcd_.files[member]) {
      files.push_back({path, io::sim::FileImage()});
      files.back().bytes->write(0, base::as_bytes(bytes));
    }
    return files;
  }

  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    const base::Duration now = node.host().now().since_start();
    // The first member's clock may run fast.
    oracle_.on_files(member, node.files(), now >= etcd_runs_until_ / 2);
    step_faults_.on_start(node, member);
    ::etcd::ServerConfig config;
    config.name = member_name(member);
    config.listen_client = {client_address(member)};
    config.listen_peer = {peer_address(member)};
    config.advertise_client_urls = {client_url(member)};
    config.max_learners = plan_.members;
    config.tuning.log_segment_bytes = 64U << 10U;
    const base::Duration delay = member == 0 ? std::max(etcd_runs_until_ - now, base::Duration()) : base::Duration();
    return std::make_unique<ImportingMember>(node, member, std::move(config), etcd_.has_wal_directory, delay, host, step_faults_, oracle_);
  }
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t client) override {
    if (client > 0) return std::make_unique<io::sim::Program>();
    return std::make_unique<ImportClient>(node, plan_, oracle_, verified_);
  }
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& node, std::uint32_t member, MemberHost& host,
                                                     Findings& /*findings*/) override {
    oracle_.on_files(member, node.files(), true);
    host.on_ready();
    return std::make_unique<io::sim::Program>();
  }

  std::optional<Waiting> unanswered() const override {
    if (verified_.size() == plan_.members) return std::nullopt;
    return Waiting{"the client has not been served by every member"};
  }
  void at_end(Findings& /*findings*/) override { oracle_.report_refusal(); }
  bool reports_raft_events() const override { return false; }
  CommittedListener* committed_listener() override { return nullptr; }
  std::vector<std::string> store_files(base::StoreGeneration /*generation*/) const override { return {}; }
  std::string store_wal_file(base::StoreGeneration /*generation*/) const override { return {}; }
  std::map<std::string, std::uint64_t> counts() const override {
    return {{"acknowledged", oracle_.acknowledged_count()},
            {"diverged_members", etcd_.diverged ? 1U : 0U},
            {"step_faults", step_faults_.count()}};
  }

 private:
  const Plan& plan_;
  const StoppedEtcd etcd_;
  ImportOracle oracle_;
  StepFaults step_faults_;
  const base::Duration etcd_runs_until_;
  std::set<std::uint32_t> verified_;
};

// An import takes milliseconds, and repeats after each crash. So each member crashes several times, soon after it has started.
void draw_import_crashes(io::sim::Decisions& decisions, base::Duration from, Plan& plan) {
  constexpr std::array<base::Duration, 3> kUptimes = {milliseconds(3), milliseconds(15), milliseconds(120)};
  for (std::uint32_t member = 0; member < plan.members; ++member) {
    const base::Duration uptime = kUptimes.at(decisions.below("import-uptime", {member}, kUptimes.size()));
    Action crash;
    crash.member = member;
    crash.at = from;
    for (std::uint32_t left = static_cast<std::uint32_t>(decisions.below("import-crashes", {member}, 12)); left > 0; --left) {
      crash.id = 1000 * (member + 1) + left;
      crash.kind = decisions.below("import-crash-kind", {crash.id}, 3) == 0 ? ActionKind::process_kill : ActionKind::power_loss;
      crash.at += crash.lasting + decisions.between("import-crash-at", {crash.id}, {}, uptime);
      crash.lasting = decisions.between("import-crash-down", {crash.id}, milliseconds(1), uptime);
      plan.actions.push_back(crash);
    }
  }
  sort_by_time(plan.actions);
}

// One member has an outdated peer URL for the whole run.
void draw_undialable_member(io::sim::Decisions& decisions, Plan& plan) {
  if (voters_of(plan) < 3 || decisions.below("import-has-undialable", {}, 4) > 0) return;
  Action block;
  block.id = 999;
  block.kind = ActionKind::one_way_dial;
  block.lasting = plan.faults_until;
  block.member = static_cast<std::uint32_t>(decisions.below("import-undialable", {}, voters_of(plan)));
  block.others = all_others(plan, block.member);
  plan.actions.push_back(block);
  plan.broken.push_back({block.member, Ailment::undialled});
}

void draw_import_sizes(io::sim::Decisions& decisions, Plan& plan) {
  const auto draw = [&](const char* name, std::uint64_t one_in, std::uint64_t value_count) {
    if (decisions.below("import-has-size", {io::sim::key(name)}, one_in) > 0) return;
    plan.sizes[name] = 1 + decisions.below("import-size", {io::sim::key(name)}, value_count - 1);
  };
  draw(kEtcdCompacts, 2, 2);
  draw(kEtcdDivergence, 2, kDivergenceCount);
  draw(kEtcdWitnessesLag, 4, 2);
  draw(kStepFaults, 2, 2);
  draw(kStepDamage, 3, kStepDamageCount);
}

bool is_import_size(const std::pair<const std::string, std::uint64_t>& size) {
  if (size.first == kEtcdDivergence) return size.second < kDivergenceCount;
  if (size.first == kStepDamage) return size.second < kStepDamageCount;
  return size.first == kEtcdRunsUntil || size.first == kEtcdCompacts || size.first == kEtcdWitnessesLag || size.first == kStepFaults;
}

class ImportScenario final : public Scenario {
 public:
  std::string_view name() const override { return "import"; }

  Plan draw_plan(std::uint64_t seed) const override {
    constexpr std::array<std::uint32_t, 6> kVoters = {1, 2, 3, 3, 3, 5};
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.learners = decisions.below("import-learner", {}, 4) == 0 ? 1 : 0;
    plan.members = kVoters.at(decisions.below("import-voters", {}, kVoters.size())) + plan.learners;
    plan.faults_until = seconds(8);
    plan.duration = seconds(30);
    draw_faults(decisions, Budget::within, plan);
    plan.broken.clear();  // an import needs every voter
    draw_undialable_member(decisions, plan);
    draw_import_sizes(decisions, plan);
    const std::uint64_t etcd_runs_ms = decisions.below("import-is-late", {}, 3) == 0 ? 1000 : 0;
    if (etcd_runs_ms > 0) plan.sizes[kEtcdRunsUntil] = etcd_runs_ms;
    draw_import_crashes(decisions, milliseconds(decisions.below("import-crashes-late", {}, 2) * etcd_runs_ms), plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    if (!std::all_of(plan.sizes.begin(), plan.sizes.end(), is_import_size))
      return base::fail(base::Code::invalid, "the plan has a size that the scenario `import` does not know, or whose value is too large");
    const auto corrupts = [](const Action& action) { return spoils_a_disk(action.kind); };
    const auto is_unreachable = [](const Broken& broken) { return broken.ailment != Ailment::undialled; };
    if (plan.spares > 0 || !plan.operations.empty() || std::any_of(plan.broken.begin(), plan.broken.end(), is_unreachable) ||
        std::any_of(plan.actions.begin(), plan.actions.end(), corrupts))
      return base::fail(base::Code::invalid, "the scenario `import` takes no operations, spares, unreachable members or corrupt disks");
    return std::make_unique<ImportRun>(plan, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_import() { return std::make_unique<ImportScenario>(); }

}  // namespace sim::etcd
