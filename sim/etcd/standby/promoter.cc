// The operator of a `standby` run.
#include <algorithm>
#include <optional>

#include "core/etcd/standby/promotion.h"
#include "sim/addresses.h"
#include "sim/etcd/standby/cutover.h"
#include "sim/exemptions.h"
#include "sim/node/scenario/run_kind.h"

namespace sim::etcd::inline lockstep_internal {
namespace {

class Promoter final : public io::sim::Program, private ::etcd::PromotionListener {
 public:
  Promoter(io::sim::Node& node, Cutover& cutover) : node_(node), cutover_(cutover), looked_at_(now()) { on_timer(); }

 private:
  using Goal = ::etcd::PromotionOptions::Goal;

  base::Duration now() const { return node_.host().now().since_start(); }
  bool is_late() const { return now() >= cutover_.plan.faults_until + kLastRequestsAfter; }
  // With second faults, a promotion must get the time to recover, or it would rarely reach its later steps.
  bool is_patient() const { return is_late() || cutover_.traits.has_second_faults; }
  std::uint64_t draw(std::string_view purpose, std::uint64_t bound) {
    return io::below(node_.world().random.draw(purpose, {++draws_}), bound);
  }

  void on_timer() {
    cutover_.second_faults.on_time(now());
    if (cutover_.is_done && !stop_at_) return;
    node_.world().clock.arm(timer_, node_.world().clock.now() + std::chrono::milliseconds(20));
    if (stop_at_ && now() >= *stop_at_) stop_source();
    // A new line kills the run that is in progress.
    for (const Operation& line : cutover_.plan.operations) {
      if (line.at > looked_at_ && line.at <= now()) run(line.what == "abort");
    }
    looked_at_ = now();
    if (is_late() && !is_running_ && !cutover_.is_done) run(cutover_.kind == CutoverKind::abort);
  }

  void run(bool aborts) {
    ::etcd::PromotionOptions options;
    options.goal = aborts ? Goal::abort : cutover_.kind == CutoverKind::force ? Goal::force : Goal::promote;
    for (std::uint32_t member = cutover_.sources; member < cutover_.plan.members; ++member)
      options.endpoints.push_back(client_address(member));
    std::swap(options.endpoints.front(), options.endpoints[draw("promote-endpoint", options.endpoints.size())]);
    options.timeout = std::chrono::milliseconds(is_patient() ? 15'000 : 20U << draw("promote-timeout", 9));
    options.skips_wait = cutover_.kind != CutoverKind::stop;
    ::etcd::PromotionListener& listener = *this;
    promotion_.emplace(node_.world(), std::move(options), listener);
    is_running_ = true;
    stop_at_.reset();
    ++cutover_.counts["promote_runs"];
  }

  void on_progress(const std::string& /*sentence*/) override {
    const std::uint64_t fate = is_patient() ? UINT64_MAX : draw("promote-fate", 6);
    if (fate == 0) promotion_->abort("interrupted");
    if (fate == 2 || fate == 3) cutover_.machines->restart(static_cast<std::uint32_t>(draw("promote-victim", cutover_.plan.members)));
    if (fate != 1) return;
    ++cutover_.counts["promote_kills"];
    cutover_.machines->kill_client(kCutoverOperator, std::chrono::milliseconds(10));
  }

  void switch_clients() override {
    if (cutover_.kind == CutoverKind::abort) return promotion_->abort("the command failed");
    if (cutover_.kind != CutoverKind::stop) {
      cutover_.is_switched = cutover_.kind == CutoverKind::linger;
      return promotion_->on_switched();
    }
    // Without faults, the standby can tell that the source still runs. Otherwise the command ends only when the source has stopped.
    const bool relies_on_wait = is_late() && cutover_.plan.broken.empty();
    stop_at_ = now() + std::chrono::seconds(relies_on_wait ? 2 : 0);
    if (!relies_on_wait) return;
    cutover_.is_untrusted = cutover_.has_secure_link && draw("promote-untrusted", 2) == 0;
    cutover_.counts["untrusted_sources"] += cutover_.is_untrusted ? 1 : 0;
    promotion_->on_switched();
  }

  void stop_source() {
    cutover_.is_switched = true;
    if (cutover_.running_sources > 0) return cutover_.restart_source();
    stop_at_.reset();
    promotion_->on_switched();
  }

  void on_end(const base::Result<::etcd::standby::State>& result) override {
    is_running_ = false;
    cutover_.is_untrusted = false;
    if (result && result->phase() == ::etcd::standby::PROMOTED) cutover_.is_done = true;
    if (result && cutover_.kind == CutoverKind::abort && is_late()) cutover_.is_done = true;
    if (cutover_.is_done && std::exchange(cutover_.is_lost, false)) cutover_.restart_source();
    if (result || cutover_.kind != CutoverKind::stop || !cutover_.is_switched) return;
    // As a person would, the operator starts the source again if the message says that the standby needs it.
    const std::string& message = result.error().detail;
    if (message.find("was aborted") == std::string::npos && message.find("cannot follow") == std::string::npos) return;
    cutover_.is_switched = false;
    stop_at_.reset();
    cutover_.restart_source();
  }

  io::sim::Node& node_;
  Cutover& cutover_;
  base::Duration looked_at_;
  std::uint64_t draws_ = 0;
  std::optional<::etcd::Promotion> promotion_;
  bool is_running_ = false;
  std::optional<base::Duration> stop_at_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace

std::unique_ptr<io::sim::Program> start_promoter(io::sim::Node& node, Cutover& cutover) {
  return std::make_unique<Promoter>(node, cutover);
}

}  // namespace sim::etcd
