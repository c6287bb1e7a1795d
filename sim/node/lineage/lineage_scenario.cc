#include "sim/node/lineage/lineage_scenario.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/api/cluster.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/short_text.h"
#include "core/node/parse.h"
#include "core/node/server/founding_port.h"
#include "core/rpc/client.h"
#include "sim/addresses.h"
#include "sim/node/lineage/directory_member.h"
#include "sim/node/lineage/situations.h"
#include "sim/plan/rates.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr const char* kSituationSize = "situation";
// Later writes make the commit index durable that covers the earlier ones, and with them the publications of all members.
constexpr std::uint32_t kSettlingWrites = 4;

// What a run's operator and its engine share.
struct LineageProgress {
  // The first member that does not do what it must, as the beginning of a sentence.
  std::optional<std::string> obstacle(bool counts_stops) const {
    for (std::uint32_t machine = 0; machine < site.current.size(); ++machine) {
      const DataDirectory* const directory = site.current[machine].get();
      const std::string member = "member " + member_name(machine);
      if (directory == nullptr) return member + " has not been added";
      if (directory->fate == DataDirectory::Fate::serves && directory->write_count < kSettlingWrites)
        return member + " does not serve, although its history has a majority";
      if (counts_stops && directory->fate == DataDirectory::Fate::stops && !directory->has_stopped)
        return member + " is left over from another history, and has not stopped";
    }
    return std::nullopt;
  }

  Site site;
  std::deque<OperatorStep> steps = {};
};

// Asks one member again and again to found the cluster.
class Founder final : private rpc::ClientCall {
 public:
  Founder(const io::World& world, std::uint32_t machine, std::function<bool()> is_wanted)
      : world_(world), machine_(machine), is_wanted_(std::move(is_wanted)) {
    on_timer();
  }
  Founder(const Founder&) = delete;
  Founder& operator=(const Founder&) = delete;

 private:
  void on_timer() {
    if (!is_wanted_()) return;
    rpc::CallOptions options;
    options.deadline = world_.clock.now() + std::chrono::seconds(3);
    channel_.emplace(world_, admin_address(machine_), rpc::ChannelOptions(), nullptr);
    channel_->unary(node::kFoundPath, {}, options, *this);
  }
  void on_message(std::string_view /*message*/) override {}
  void on_status(const rpc::Status& /*status*/) override { world_.clock.arm(timer_, world_.clock.now() + std::chrono::milliseconds(300)); }

  const io::World& world_;
  const std::uint32_t machine_;
  const std::function<bool()> is_wanted_;
  std::optional<rpc::Channel> channel_;
  io::Timer timer_{[this] { on_timer(); }};
};

// Sends each member in turn a write and a request for the alarms, adds the members that have no data directory at first, and takes the
// operator's steps. It uses only the node's own methods, so it works with any application.
class LineageOperator final : public io::sim::Program, private rpc::ClientCall {
 public:
  LineageOperator(io::sim::Node& node, LineageProgress& progress) : node_(node), progress_(progress), site_(progress.site) {
    on_timer();
    if (!site_.awaits_founding) return;
    // Two operators may ask at the same time.
    for (const std::uint32_t machine : {0U, 1U}) founders_.emplace_back(node.world(), machine, [this] { return !is_done(); });
  }
  LineageOperator(const LineageOperator&) = delete;
  LineageOperator& operator=(const LineageOperator&) = delete;

 private:
  enum class Request : std::uint8_t { add_member, write, list_alarms };

  base::Duration now() const { return node_.host().now().since_start(); }

  bool is_done() const { return progress_.steps.empty() && now() >= site_.plan.faults_until && !progress_.obstacle(true); }

  void take_due_steps() {
    std::deque<OperatorStep>& steps = progress_.steps;
    while (!steps.empty() && now() >= steps.front().at && !(steps.front().awaits_service && progress_.obstacle(false))) {
      steps.front().run();
      steps.pop_front();
      has_begun_ = true;
      reset_write_counts();
    }
  }

  void reset_write_counts() {
    for (const std::shared_ptr<DataDirectory>& directory : site_.current) {
      if (directory != nullptr) directory->write_count = 0;
    }
  }

  void on_timer() {
    take_due_steps();
    if (!site_.is_founding) founders_.clear();  // a command that still waits would reach the next process
    // Only writes count that follow the faults, and the publication of every member that must serve.
    const bool is_starting = std::any_of(site_.current.begin(), site_.current.end(), [](const std::shared_ptr<DataDirectory>& one) {
      return one == nullptr || (one->fate == DataDirectory::Fate::serves && !one->has_served);
    });
    if (is_starting || (progress_.steps.empty() && now() < site_.plan.faults_until)) reset_write_counts();

    const auto missing = std::find(site_.current.begin(), site_.current.end(), nullptr);
    if (!has_begun_ && missing != site_.current.end()) return add_member(static_cast<std::uint32_t>(missing - site_.current.begin()));
    machine_ = count_ / 2 % site_.plan.members;
    etcdserverpb::AlarmRequest alarm;
    const bool is_write = count_ % 2 == 0;
    if (is_write) {
      // To deactivate an alarm that is not active changes nothing, but goes through the log.
      alarm.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
      alarm.set_alarm(etcdserverpb::NOSPACE);
    }
    send(is_write ? Request::write : Request::list_alarms, machine_, "/etcdserverpb.Maintenance/Alarm", alarm.SerializeAsString());
  }

  void add_member(std::uint32_t machine) {
    machine_ = machine;
    etcdserverpb::MemberAddRequest add;
    add.add_peerurls(peer_url(machine));
    send(Request::add_member, 0, "/etcdserverpb.Cluster/MemberAdd", add.SerializeAsString());
  }

  void send(Request request, std::uint32_t to, std::string_view path, const std::string& message) {
    request_ = request;
    addressed_ = site_.current[to];
    rpc::CallOptions options;
    options.deadline = node_.world().clock.now() + std::chrono::milliseconds(request == Request::add_member ? 2000 : 100);
    channel_.emplace(node_.world(), client_address(to), rpc::ChannelOptions(), nullptr);
    channel_->unary(path, message, options, *this);
  }

  void on_message(std::string_view message) override {
    switch (request_) {
      case Request::add_member:
        return site_.install(machine_, std::make_shared<DataDirectory>(DataDirectory{.listed_count = machine_ + 1, .is_joining = true}));
      case Request::write:
        if (addressed_ != nullptr) ++addressed_->write_count;
        return;
      case Request::list_alarms: return check_alarms(message);
    }
  }

  void check_alarms(std::string_view message) {
    etcdserverpb::AlarmResponse response;
    if (!node::parse(response, message) || response.alarms().empty()) return;
    site_.findings.safety(kLineageOracle,
                          "member " + member_name(machine_) + " has the alarm " + lockstep::detail::short_text(response.alarms(0)));
  }

  void on_status(const rpc::Status& /*status*/) override {
    ++count_;
    if (!is_done()) node_.world().clock.arm(timer_, node_.world().clock.now() + std::chrono::milliseconds(20));
  }

  io::sim::Node& node_;
  LineageProgress& progress_;
  Site& site_;
  bool has_begun_ = false;  // with the steps
  std::deque<Founder> founders_;
  std::uint32_t count_ = 0;
  // These fields describe the request in flight.
  Request request_ = Request::write;
  std::uint32_t machine_ = 0;
  std::shared_ptr<DataDirectory> addressed_;
  std::optional<rpc::Channel> channel_;
  io::Timer timer_{[this] { on_timer(); }};
};

class LineageRun final : public SystemUnderTest {
 public:
  LineageRun(const Plan& plan, Findings& findings, Situation situation, const LineageApplication& application)
      : progress_{Site{plan, findings, application.awaits_founding()}}, situation_(situation), application_(application) {
    progress_.steps = set_up_situation(situation, progress_.site);
  }

  void use(Machines& machines) override { progress_.site.machines = &machines; }
  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) override {
    return start_directory_member(node, member, progress_.site, application_, host);
  }
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t /*client*/) override {
    return std::make_unique<LineageOperator>(node, progress_);
  }
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& /*node*/, std::uint32_t /*member*/, MemberHost& host,
                                                     Findings& /*findings*/) override {
    host.on_ready();
    return std::make_unique<io::sim::Program>();
  }
  std::optional<Waiting> unanswered() const override {
    if (const std::optional<std::string> obstacle = progress_.obstacle(true)) return Waiting{*obstacle};
    return progress_.steps.empty() ? std::nullopt : std::optional(Waiting{"the operator has not finished"});
  }
  bool reports_raft_events() const override { return false; }
  CommittedListener* committed_listener() override { return nullptr; }
  std::vector<std::string> store_files(base::StoreGeneration /*generation*/) const override { return {}; }
  std::string store_wal_file(base::StoreGeneration /*generation*/) const override { return {}; }
  std::map<std::string, std::uint64_t> counts() const override { return {{"operator_" + std::string(to_text(situation_)), 1}}; }

 private:
  LineageProgress progress_;
  const Situation situation_;
  const LineageApplication& application_;
};

class LineageScenario final : public Scenario {
 public:
  explicit LineageScenario(std::unique_ptr<LineageApplication> application) : application_(std::move(application)) {}

  std::string_view name() const override { return "lineage"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    // Consecutive seeds take the situations in turn, so that a short test has them all.
    const auto situation = static_cast<Situation>(seed % situation_count_);
    plan.sizes[kSituationSize] = seed % situation_count_;
    plan.members = situation != Situation::empties_first && decisions.below("lineage-has-five", {}, 4) == 0 ? 5 : 3;
    plan.faults_until = std::chrono::seconds(10);
    plan.duration = std::chrono::seconds(60);
    for (const RateLimit& limit : rate_limits()) {
      if (shapes_a_fault(limit))
        plan.rates[std::string(limit.name)] = decisions.below("lineage-rate", {io::sim::key(limit.name)}, limit.per_million_max);
    }
    draw_actions(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    const auto situation = plan.sizes.find(kSituationSize);
    const bool has_situation = plan.sizes.size() == 1 && situation != plan.sizes.end() && situation->second < situation_count_;
    if (!has_situation || plan.members < 3 || plan.members % 2 == 0 || plan.clients != 1 || plan.faults_until < kFirstChangeAt) {
      return base::fail(base::Code::invalid,
                        "the scenario `lineage` needs an odd number of at least three members, one client, 4 s of faults, and the size "
                        "`situation` from 0 to " +
                            std::to_string(situation_count_ - 1));
    }
    return std::make_unique<LineageRun>(plan, findings, static_cast<Situation>(situation->second), *application_);
  }

 private:
  static void draw_actions(io::sim::Decisions& decisions, Plan& plan) {
    using std::chrono::milliseconds;
    constexpr std::array kKinds = {ActionKind::power_loss, ActionKind::process_kill, ActionKind::pause, ActionKind::partition};
    const std::uint64_t count = decisions.below("lineage-faults", {}, 24);
    for (std::uint32_t id = 0; id < count; ++id) {
      Action action{.id = id, .kind = kKinds.at(decisions.below("lineage-kind", {id}, kKinds.size()))};
      // Half of the faults are short, and hit the first seconds of the new data directories.
      const bool is_early = id % 2 == 0;
      action.at = decisions.between("lineage-at", {id}, kFirstChangeAt, is_early ? kFirstChangeAt + milliseconds(2500) : plan.faults_until);
      action.lasting = decisions.between("lineage-lasting", {id}, milliseconds(1), milliseconds(is_early ? 100 : 1500));
      action.member = static_cast<std::uint32_t>(decisions.below("lineage-victim", {id}, plan.members));
      plan.actions.push_back(action);
    }
    sort_by_time(plan.actions);
  }

  const std::unique_ptr<LineageApplication> application_;
  const std::uint64_t situation_count_ = situation_count(application_->awaits_founding());
};

}  // namespace

std::unique_ptr<Scenario> make_lineage_scenario(std::unique_ptr<LineageApplication> application) {
  return std::make_unique<LineageScenario>(std::move(application));
}

}  // namespace sim
