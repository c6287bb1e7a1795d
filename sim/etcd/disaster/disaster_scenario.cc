#include "sim/etcd/disaster/disaster_scenario.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/short_text.h"
#include "core/etcd/restore/restore.h"
#include "core/etcd/restore/test_backup.h"
#include "core/etcd/server/server.h"
#include "core/node/ids.h"
#include "core/node/lineage/record.h"
#include "core/node/parse.h"
#include "core/node/server/options.h"
#include "core/rpc/client.h"
#include "sim/addresses.h"
#include "sim/exemptions.h"
#include "sim/plan/rates.h"
#include "sim/plan/swarm.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::string_view kDisasterOracle = "disaster";
// The sizes of a plan. Each names a member, counted from 0.
constexpr const char* kDiverged = "diverged_member";
constexpr const char* kSurvivor = "surviving_member";
constexpr const char* kRepairs = "repairs_divergence";  // a switch
constexpr base::Duration kLossAt = seconds(7);

::etcd::ServerConfig disaster_config(const Plan& plan, std::uint32_t member) {
  ::etcd::ServerConfig config;
  config.name = member_name(member);
  config.listen_client = {client_address(member)};
  config.listen_peer = {peer_address(member)};
  config.advertise_client_urls = {client_url(member)};
  config.initial_advertise_peer_urls = {peer_url(member)};
  config.initial_cluster.clear();
  for (std::uint32_t one = 0; one < plan.members; ++one) config.initial_cluster.push_back({member_name(one), {peer_url(one)}});
  config.election_timeout = milliseconds(500);
  config.tuning.log_segment_bytes = 64U << 10U;
  config.tuning.state_check_interval = seconds(1);
  if (plan.sizes.contains(kRepairs)) config.self_repair = node::RepairMode::store;
  return config;
}

// Removes what an interrupted restore has left, as its operator would.
base::Status remove_contents(io::Disk& disk, const std::string& directory) {
  const base::Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) return {};  // it is a file
  const std::string prefix = directory.empty() ? "" : directory + "/";
  for (const std::string& name : *names) {
    if (base::Status emptied = remove_contents(disk, prefix + name); !emptied) return emptied;
    if (base::Status removed = disk.remove(prefix + name); !removed) return removed;
  }
  return {};
}

// Restores `backup` unless `is_restored` is set, and then runs the server. It keeps its events from the Raft oracles.
class RestoredMember final : public io::sim::Program, io::Observer, io::Job, node::RestoreTimeouts, node::ServerListener {
 public:
  RestoredMember(const io::World& machine, ::etcd::ServerConfig config, std::string backup, bool& is_restored, MemberHost& host,
                 std::function<void()> on_fenced)
      : on_fenced_(std::move(on_fenced)),
        observer_(machine.observer),
        world_{machine.clock, machine.loop, machine.disk, machine.network, machine.random, machine.workers, *this},
        config_(std::move(config)),
        backup_(std::move(backup)),
        is_restored_(is_restored),
        host_(host),
        queue_(world_.workers.open_queue("restore")) {
    queue_->submit(*this);
  }

 private:
  void run() override {
    if (is_restored_) return;
    status_ = remove_contents(world_.disk, "");
    if (!status_) return;
    bbolt::MemorySource source(backup_);
    const ::etcd::RestorePlan plan{node::initial_ids(config_), 0, node::store_options(config_.tuning), node::log_options(config_.tuning)};
    const base::Result<::etcd::BackupFile> file = ::etcd::BackupFile::open(source);
    const auto restored = file ? ::etcd::restore_member(world_.disk, world_.random, *file, plan, *this) : base::fail(file.error());
    // Its peers would reject a member with another backup. This one passes for a member that has run, and has diverged since.
    status_ = restored ? node::write_lineage(world_.disk, {.stage = node::LineageRecord::Stage::published}) : base::fail(restored.error());
  }
  void finished() override {
    is_restored_ = status_.has_value();
    node::ServerListener& listener = *this;
    status_ ? server_.emplace(world_, config_, listener).start() : host_.on_failed(status_.error());
  }
  bool is_over() override { return false; }
  void on_ready() override { host_.on_ready(); }
  void on_failed(const base::Error& error) override { host_.on_failed(error); }
  void on_restart_needed() override { host_.on_restart_needed(); }
  void on_repair_step(node::RepairStep step) override {
    if (step == node::RepairStep::store_damaged) on_fenced_();
  }
  void on_event(const io::Event& /*event*/) override {}
  void reached(base::Mark mark) override { observer_.reached(mark); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    observer_.log(level, message, fields);
  }

  const std::function<void()> on_fenced_;
  io::Observer& observer_;
  const io::World world_;
  const ::etcd::ServerConfig config_;
  const std::string backup_;
  bool& is_restored_;
  MemberHost& host_;
  const std::unique_ptr<io::WorkQueue> queue_;
  base::Status status_;
  std::optional<::etcd::Server> server_;
};

struct Disaster {
  const Plan& plan;
  Findings& findings;
  bool is_loss = false;      // otherwise a divergence
  std::uint32_t member = 0;  // the survivor, or the one that has diverged
  Machines* machines = nullptr;
  bool has_lost = false;            // the others are gone
  bool is_handled = false;          // the alarm is raised, or the survivor has served a write and a read after the faults
  bool is_repaired = false;         // the diverged member has returned the right value
  std::set<std::string> kept = {};  // keys that the survivor must have
};

// Sends each member in turn a write, a read and a request for the alarms. It also plays the operator.
class DisasterClient final : public io::sim::Program, private rpc::ClientCall {
 public:
  DisasterClient(io::sim::Node& node, Disaster& disaster) : node_(node), disaster_(disaster) { on_timer(); }
  DisasterClient(const DisasterClient&) = delete;
  DisasterClient& operator=(const DisasterClient&) = delete;

 private:
  std::uint32_t member() const { return disaster_.has_lost ? disaster_.member : count_ / 3 % disaster_.plan.members; }
  std::string key() const { return "n" + std::to_string(count_); }
  base::Duration now() const { return node_.host().now().since_start(); }

  void on_timer() {
    if (disaster_.is_loss && now() >= kLossAt && !std::exchange(disaster_.has_lost, true)) {
      for (std::uint32_t one = 0; one < disaster_.plan.members; ++one)
        one == disaster_.member ? disaster_.machines->restart(one) : disaster_.machines->retire(one);
    }
    etcdserverpb::PutRequest put;
    put.set_key(key());
    etcdserverpb::RangeRequest range;
    range.set_key("a");
    range.set_range_end("z");
    const std::array<std::pair<const char*, std::string>, 3> requests = {{{"/etcdserverpb.KV/Put", put.SerializeAsString()},
                                                                          {"/etcdserverpb.KV/Range", range.SerializeAsString()},
                                                                          {"/etcdserverpb.Maintenance/Alarm", {}}}};
    rpc::CallOptions options;
    options.deadline = node_.world().clock.now() + milliseconds(300);
    channel_.emplace(node_.world(), client_address(member()), rpc::ChannelOptions(), nullptr);
    channel_->unary(requests.at(count_ % 3).first, requests.at(count_ % 3).second, options, *this);
  }

  void on_message(std::string_view message) override {
    if (count_ % 3 == 2) return on_alarms(message);
    if (!disaster_.is_loss && count_ % 3 == 1) return on_value(message);
    if (!disaster_.is_loss || member() != disaster_.member) return;
    if (count_ % 3 == 1) return on_range(message);
    disaster_.kept.insert(key());
    has_written_after_faults_ = now() > disaster_.plan.faults_until;
  }

  void on_value(std::string_view message) {
    etcdserverpb::RangeResponse response;
    const bool is_right = node::parse(response, message) && response.kvs_size() > 0 && response.kvs(0).value() == "right";
    if (member() == disaster_.member && is_right) disaster_.is_handled = disaster_.is_repaired = true;
    if (!is_right && (member() != disaster_.member || disaster_.is_repaired))
      disaster_.findings.safety("fence", "member " + member_name(member()) + " serves the diverged value, although it had the right one");
  }

  void on_range(std::string_view message) {
    etcdserverpb::RangeResponse response;
    std::set<std::string> keys;
    if (node::parse(response, message)) {
      for (const mvccpb::KeyValue& one : response.kvs()) keys.insert(one.key());
    }
    for (const std::string& key : disaster_.kept) {
      if (!keys.contains(key)) disaster_.findings.safety(kDisasterOracle, "member " + member_name(member()) + " has lost the key " + key);
    }
    disaster_.kept = std::move(keys);
    disaster_.is_handled = has_written_after_faults_;
  }

  void on_alarms(std::string_view message) {
    const base::MemberId diverged = node::initial_ids(disaster_config(disaster_.plan, disaster_.member)).self;
    etcdserverpb::AlarmResponse response;
    if (!node::parse(response, message)) return;
    for (const etcdserverpb::AlarmMember& alarm : response.alarms()) {
      if (!disaster_.is_loss && alarm.memberid() == 0 && disaster_.findings.exempt(Exemption::alarm_without_member))
        continue;  // too few members responded to tell which one differs
      disaster_.is_handled = !disaster_.is_loss && alarm.alarm() == etcdserverpb::CORRUPT && alarm.memberid() == diverged.value();
      if (!disaster_.is_handled)
        disaster_.findings.safety(kDisasterOracle, "a healthy member has the alarm " + lockstep::detail::short_text(alarm));
    }
  }

  void on_status(const rpc::Status& /*status*/) override {
    ++count_;
    if (!disaster_.is_handled || now() < disaster_.plan.faults_until)
      node_.world().clock.arm(timer_, node_.world().clock.now() + milliseconds(20));
  }

  io::sim::Node& node_;
  Disaster& disaster_;
  std::uint32_t count_ = 0;
  bool has_written_after_faults_ = false;
  std::optional<rpc::Channel> channel_;
  io::Timer timer_{[this] { on_timer(); }};
};

class DisasterRun final : public SystemUnderTest {
 public:
  explicit DisasterRun(Disaster disaster) : disaster_(std::move(disaster)) {}

  void use(Machines& machines) override { disaster_.machines = &machines; }
  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    ::etcd::ServerConfig config = disaster_config(disaster_.plan, member);
    config.force_new_cluster = disaster_.has_lost;
    ::etcd::testing::TestBackup backup;
    backup.put("a", !disaster_.is_loss && member == disaster_.member ? "wrong" : "right").put("b", "right");
    return std::make_unique<RestoredMember>(
        node.world(), std::move(config), backup.file.bytes(), is_restored_[member], host, [this, member] {
          if (member != disaster_.member)
            disaster_.findings.safety("fence", "member " + member_name(member) + " gave up a store that had not diverged");
        });
  }
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t /*client*/) override {
    return std::make_unique<DisasterClient>(node, disaster_);
  }
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& /*node*/, std::uint32_t /*member*/, MemberHost& host,
                                                     Findings& /*findings*/) override {
    host.on_ready();
    return std::make_unique<io::sim::Program>();
  }
  std::optional<Waiting> unanswered() const override {
    if (disaster_.is_handled) return std::nullopt;
    return Waiting{"member " + member_name(disaster_.member) +
                   (disaster_.is_loss ? " does not serve alone" : " has diverged, and has no alarm")};
  }
  bool reports_raft_events() const override { return false; }
  CommittedListener* committed_listener() override { return nullptr; }
  std::vector<std::string> store_files(base::StoreGeneration /*generation*/) const override { return {}; }
  std::string store_wal_file(base::StoreGeneration /*generation*/) const override { return {}; }
  std::map<std::string, std::uint64_t> counts() const override {
    return {{disaster_.is_loss ? "forced_clusters" : "divergences", 1}, {"divergences_repaired", disaster_.is_repaired ? 1 : 0}};
  }

 private:
  Disaster disaster_;
  std::map<std::uint32_t, bool> is_restored_;  // by member
};

class DisasterScenario final : public Scenario {
 public:
  std::string_view name() const override { return "disaster"; }

  Plan draw_plan(std::uint64_t seed) const override {
    constexpr std::array kKinds = {ActionKind::power_loss, ActionKind::process_kill, ActionKind::pause, ActionKind::partition};
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = decisions.below("disaster-has-five", {}, 4) == 0 ? 5 : 3;
    plan.faults_until = seconds(10);
    plan.duration = seconds(40);
    const auto member = static_cast<std::uint32_t>(decisions.below("disaster-member", {}, plan.members));
    plan.sizes[decisions.below("disaster-is-loss", {}, 2) == 0 ? kSurvivor : kDiverged] = member;
    if (plan.sizes.contains(kDiverged) && decisions.below("disaster-repairs", {}, 2) == 0) plan.sizes[kRepairs] = 1;
    for (const RateLimit& limit : rate_limits()) {
      if (shapes_a_fault(limit))
        plan.rates[std::string(limit.name)] = decisions.below("disaster-rate", {io::sim::key(limit.name)}, limit.per_million_max);
    }
    for (std::uint32_t id = 0; id < 12; ++id) {
      // Some crash the survivor during its forced start.
      const bool is_at_loss = id % 4 == 0;
      Action action{.id = id, .kind = kKinds.at(decisions.below("disaster-kind", {id}, is_at_loss ? 2 : kKinds.size()))};
      action.at = decisions.between("disaster-at", {id}, is_at_loss ? kLossAt : seconds(1),
                                    is_at_loss ? kLossAt + milliseconds(400) : plan.faults_until);
      action.lasting = decisions.between("disaster-lasting", {id}, milliseconds(1), milliseconds(is_at_loss ? 20 : 1500));
      action.moment = is_at_loss ? Moment::recovering : Moment::any;
      action.member = is_at_loss ? member : static_cast<std::uint32_t>(decisions.below("disaster-victim", {id}, plan.members));
      plan.actions.push_back(action);
    }
    sort_by_time(plan.actions);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    const bool is_loss = plan.sizes.contains(kSurvivor);
    const auto member = plan.sizes.find(is_loss ? kSurvivor : kDiverged);
    if (plan.sizes.size() != 1 + plan.sizes.count(kRepairs) || member == plan.sizes.end() || member->second >= plan.members ||
        plan.members < 3 || plan.clients > 1 || plan.faults_until < kLossAt)
      return base::fail(base::Code::invalid,
                        "the scenario `disaster` needs three members, one client, 7 s of faults, and one size that names a member");
    return std::make_unique<DisasterRun>(Disaster{plan, findings, is_loss, static_cast<std::uint32_t>(member->second)});
  }
};

}  // namespace

std::unique_ptr<Scenario> make_disaster() { return std::make_unique<DisasterScenario>(); }

}  // namespace sim::etcd
