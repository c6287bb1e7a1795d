#include "sim/node/scenario/finalizers.h"

#include <chrono>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "core/api/upgrade.pb.h"
#include "core/node/cluster/finalization.h"
#include "core/node/parse.h"
#include "sim/addresses.h"
#include "sim/alarms.h"
#include "sim/node/client/caller.h"
#include "sim/node/sizes/check_sizes.h"
#include "sim/node/sizes/sizes.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kFinalizeAllLine = "finalize all";
constexpr std::string_view kFinalizeFirstLine = "finalize first";
constexpr base::Duration kFinalizerInterval = std::chrono::seconds(1);
constexpr base::Duration kFinalizeTimeout = std::chrono::seconds(5);  // the member waits for the others
constexpr base::Duration kFinalizerStaysAfterFaults = std::chrono::seconds(25);

// The operator's dealings with one machine.
class MemberFinalizer {
 public:
  MemberFinalizer(io::sim::Node& node, const Plan& plan, std::uint32_t machine, base::Duration first, std::function<void()> on_finalizing,
                  WaitReporter waits)
      : node_(node),
        until_(plan.faults_until + kFinalizerStaysAfterFaults),
        on_finalizing_(std::move(on_finalizing)),
        alarms_(node.world().clock),
        caller_(node.world(), {{client_address(machine)}, plan.faults_until, {}, "finalize-server", "finalize-next-server"},
                kFinalizerInterval, waits) {
    alarms_.after(first - now(), [this] { poll(); });
  }

 private:
  base::Duration now() const { return node_.host().now().since_start(); }
  // A late change of the membership may remove the last obstacle, so the operator stays while its member waits.
  void poll_later() {
    if (now() < until_ || is_waiting_) alarms_.after(kFinalizerInterval, [this] { poll(); });
  }

  void poll() {
    caller_.ask("/lockstep.Upgrades/Status", {}, [this](const rpc::Status& status, std::string_view bytes) {
      lockstep::UpgradeStatus own;
      is_waiting_ = status.code == rpc::StatusCode::ok && node::parse(own, bytes) && own.awaits_operator();
      if (!is_waiting_) return poll_later();
      on_finalizing_();
      caller_.ask_and_wait(
          "/lockstep.Upgrades/Finalize", node::finalize_request(own).SerializeAsString(),
          [this](const rpc::Status& /*status*/, std::string_view /*bytes*/) { poll_later(); }, kFinalizeTimeout);
    });
  }

  io::sim::Node& node_;
  const base::Duration until_;
  const std::function<void()> on_finalizing_;
  Alarms alarms_;
  Caller caller_;
  bool is_waiting_ = false;  // by the member's last response
};

struct Finalizer final : io::sim::Program {
  std::deque<MemberFinalizer> members;
};

bool plans_upgrade(const Plan& plan) { return size_or(plan, kOldLevelSize, 0) > 0 || !plan.speaks_later.empty(); }

}  // namespace

void draw_service_finalizer(io::sim::Decisions& decisions, Plan& plan) {
  if (!plans_upgrade(plan) || size_or(plan, kOldClusterSize, 0) > 0) return;
  const std::uint32_t clients = plan.clients;
  if (plan.scenario == kLifeScenario) draw_finalizer(decisions, plan);
  if (plan.clients > clients) return;

  // Half of the operators finalize as soon as they can, so that the version rises amid the restarts.
  const base::Duration upgrade_at = std::chrono::milliseconds(size_or(plan, kUpgradeAtSize, 0));
  const bool is_hasty = plan.scenario == kLifeScenario || decisions.below("plan-finalizes", {}, 2) == 0;
  const base::Duration delay = is_hasty ? base::Duration() : decisions.between("plan-finalize-at", {}, {}, plan.faults_until / 3);
  append_client({{plan.clients, 0, upgrade_at + delay, std::string(kFinalizeAllLine)}}, plan);
}

void draw_finalizer(io::sim::Decisions& decisions, Plan& plan) {
  if (size_or(plan, kOldLevelSize, 0) == 0 || decisions.below("plan-finalizes", {}, 2) == 0) return;
  if (size_or(plan, kOldClusterSize, 0) > 0) return;  // the oracles of progress cannot excuse a cluster that waits for its operator
  // Otherwise the first machine may leave the cluster, and its setting with it.
  const bool stays_member = plan.spares == 0 && size_or(plan, kSelfRepairSize, 0) != 2;
  const bool is_first_only = stays_member && decisions.below("plan-finalizes-first", {}, 2) == 0;
  const base::Duration upgrade_at = std::chrono::milliseconds(size_or(plan, kUpgradeAtSize, 0));
  const base::Duration at = upgrade_at + decisions.between("plan-finalize-at", {}, {}, std::chrono::seconds(15));
  append_client({{plan.clients, 0, at, std::string(is_first_only ? kFinalizeFirstLine : kFinalizeAllLine)}}, plan);
}

base::Result<bool> Finalizers::take(const Operation& line) {
  if (line.what != kFinalizeAllLine && line.what != kFinalizeFirstLine) return false;
  if (line_) return base::fail(base::Code::invalid, "a plan may have only one line `finalize`");
  line_ = line;
  upgrades_.set_finalized(false);
  return true;
}

std::unique_ptr<io::sim::Program> Finalizers::start(io::sim::Node& node, ClientSetting setting) {
  const auto on_finalizing = [this] {
    ++finalized_count_;
    upgrades_.set_finalized(true);
  };
  auto program = std::make_unique<Finalizer>();
  for (std::uint32_t machine = 0; machine < machines_of(plan_); ++machine)
    program->members.emplace_back(node, plan_, machine, line_->at, on_finalizing, setting.waits(machine));
  return program;
}

void Finalizers::configure(node::Config& config) const {
  if (line_) config.finalizes_manually = line_->what == kFinalizeAllLine || starting_machine_ == 0;
  else if (plans_upgrade(plan_)) config.finalizes_manually = false;
}

void Finalizers::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (finalized_count_ > 0) counts["members_finalized"] = finalized_count_;
}

}  // namespace sim
