#include "sim/service/operators/crash_operator.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "core/node/parse.h"
#include "core/service/crash/crashes.pb.h"
#include "sim/addresses.h"
#include "sim/alarms.h"
#include "sim/node/client/caller.h"
#include "sim/node/sizes/sizes.h"

namespace sim::service::inline lockstep_internal {

namespace {

using std::chrono::milliseconds;

// The lines are in the order of BugKind.
constexpr std::array<std::string_view, 15> kCrashLines = {"crash entry",  "crash timer", "crash handler",       "crash members",
                                                          "crash read",   "crash tick",  "crash memory",        "crash read-memory",
                                                          "crash kills",  "crash hook",  "crash fill",          "throw once",
                                                          "throw always", "throw calls", "crash repeated-kills"};
// Traces of release 0.6.0 have these. They have no effect.
constexpr std::array<std::string_view, 2> kEarlierCrashLines = {"crash replay", "crash storing"};
constexpr std::string_view kManualAlarmLine = "manual alarm";
constexpr base::Duration kOperatorPollInterval = milliseconds(100);
constexpr base::Duration kOperatorTimeout = std::chrono::seconds(2);

// The operator's dealings with one member.
class MemberOperator {
 public:
  MemberOperator(io::sim::Node& node, std::uint32_t member, const CrashOperators::Context& context, Machines& machines)
      : node_(node),
        member_(member),
        context_(context),
        machines_(machines),
        alarms_(node.world().clock),
        caller_(node.world(), {{client_address(member)}, context.plan.faults_until, {}, "crash-server", "crash-next-server"},
                kOperatorTimeout) {
    poll_later();
  }

 private:
  base::Duration now() const { return node_.host().now().since_start(); }
  bool has_faults() const { return now() < context_.plan.faults_until; }
  std::uint64_t draw_below(std::uint64_t limit) {
    return io::below(node_.world().random.draw("crash operator", {member_, ++draws_}), limit);
  }
  void poll_later() {
    alarms_.after(kOperatorPollInterval, [this] { poll(); });
  }

  void poll() {
    if (!context_.oracle.replay().needs_operator()) return poll_later();
    caller_.ask("/lockstep.Crashes/List", {}, [this](const rpc::Status& status, std::string_view bytes) {
      lockstep::ListCrashesResponse list;
      status.code == rpc::StatusCode::ok&& node::parse(list, bytes) ? act_on_crash_list(list) : poll_later();
    });
  }

  void act_on_crash_list(const lockstep::ListCrashesResponse& list) {
    const std::optional<Remedy> remedy = remedy_for(list, remedy_count_);
    if (!remedy) {
      acts_at_.reset();
      return poll_later();
    }
    // A hasty operator races with the counts of further crashes, and a slow one lets them finish.
    if (!acts_at_) acts_at_ = now() + milliseconds(draw_below(5) == 0 ? draw_below(1500) : 3000 + draw_below(6000));
    if (has_faults() && now() < *acts_at_) return poll_later();
    acts_at_.reset();
    context_.oracle.on_late_fault(now());
    apply(*remedy);
  }

  void apply(const Remedy& remedy) {
    if (draw_below(4) != 0) context_.bugs.remove_causes();
    ++remedy_count_;
    if (remedy.path.ends_with("/Enable") && has_faults() && draw_below(2) == 0) return roll_out_fix();
    if (lockstep::EnableHandlerRequest request; remedy.path.ends_with("/Enable") && node::parse(request, remedy.request))
      context_.crashes.on_enable_requested(request.name());
    if (remedy.path.ends_with("/RetryWork")) context_.crashes.on_retry_requested();
    send(remedy);
  }

  // The leader then enables the handler by itself.
  void roll_out_fix() {
    ++context_.oracle.counts()["fixes_rolled_out"];
    context_.bugs.deploy();
    for (std::uint32_t member = 0; member < machines_of(context_.plan); ++member) {
      alarms_.after(milliseconds(500) * member, [this, member] {
        if (has_faults()) machines_.restart(member);
      });
    }
    poll_later();
  }

  void send(const Remedy& remedy) {
    caller_.ask(remedy.path, remedy.request,
                [this](const rpc::Status& /*status*/, std::string_view /*bytes*/) { alarms_.after(kOperatorTimeout, [this] { poll(); }); });
  }

  io::sim::Node& node_;
  const std::uint32_t member_;
  const CrashOperators::Context& context_;
  Machines& machines_;
  Alarms alarms_;
  Caller caller_;
  std::uint64_t draws_ = 0;
  std::uint64_t remedy_count_ = 0;
  std::optional<base::Duration> acts_at_;
};

// A request that has timed out may take effect much later, so it keeps watching the log.
class ManualAlarm {
 public:
  ManualAlarm(io::sim::Node& node, const CrashOperators::Context& context)
      : node_(node), context_(context), alarms_(node.world().clock), caller_(node.world(), all_members(context.plan), kOperatorTimeout) {}

  void begin() {
    until_ = std::min(now() + std::chrono::seconds(10), context_.plan.faults_until);
    advance();
  }

 private:
  static ServerChoiceOptions all_members(const Plan& plan) {
    std::vector<io::Address> addresses;
    addresses.reserve(machines_of(plan));
    for (std::uint32_t member = 0; member < machines_of(plan); ++member) addresses.push_back(client_address(member));
    return {addresses, plan.faults_until, {}, "alarm-server", "alarm-next-server"};
  }
  base::Duration now() const { return node_.host().now().since_start(); }

  void advance() {
    const auto advance_later = [this] { alarms_.after(kOperatorPollInterval, [this] { advance(); }); };
    const bool is_active = context_.oracle.replay().alarms().newest().contains({etcdserverpb::CORRUPT, kManualAlarmId});
    if (is_active == (now() < until_)) return advance_later();

    etcdserverpb::AlarmRequest request;
    request.set_action(is_active ? etcdserverpb::AlarmRequest::DEACTIVATE : etcdserverpb::AlarmRequest::ACTIVATE);
    request.set_alarm(etcdserverpb::CORRUPT);
    request.set_memberid(kManualAlarmId);
    caller_.ask("/etcdserverpb.Maintenance/Alarm", request.SerializeAsString(),
                [advance_later](const rpc::Status& /*status*/, std::string_view /*bytes*/) { advance_later(); });
  }

  io::sim::Node& node_;
  const CrashOperators::Context& context_;
  Alarms alarms_;
  Caller caller_;
  base::Duration until_{};
};

class CrashOperator final : public io::sim::Program {
 public:
  CrashOperator(io::sim::Node& node, const std::vector<CrashOperators::Line>& lines, const CrashOperators::Context& context,
                Machines& machines)
      : alarms_(node.world().clock), manual_alarm_(node, context) {
    for (const CrashOperators::Line& line : lines) {
      alarms_.after(line.at - node.host().now().since_start(),
                    [this, &context, kind = line.kind] { kind ? context.bugs.arm(*kind) : manual_alarm_.begin(); });
    }
    for (std::uint32_t member = 0; member < machines_of(context.plan); ++member) members_.emplace_back(node, member, context, machines);
  }

 private:
  Alarms alarms_;
  ManualAlarm manual_alarm_;
  std::deque<MemberOperator> members_;
};

}  // namespace

std::optional<Remedy> remedy_for(const lockstep::ListCrashesResponse& list, std::uint64_t draw) {
  for (const auto& handler : list.handlers()) {
    const auto waits_for_it = [&handler](const auto& work) {
      return (work.kind() == "hook" && work.name() == handler.name()) ||
             ((work.kind() == "index" || work.kind() == "migration") && "$" + work.name() + ".fill" == handler.name());
    };
    if (!handler.disabled() && handler.refused_requests() == 0 &&
        std::none_of(list.unfinished().begin(), list.unfinished().end(), waits_for_it))
      continue;
    lockstep::EnableHandlerRequest request;
    request.set_name(handler.name());
    return Remedy{"/lockstep.Crashes/Enable", request.SerializeAsString()};
  }

  for (const auto& work : list.failed()) {
    const auto is_its_kind = [&work](const auto& one) { return one.kind() == "failed" && one.name() == work.handler(); };
    if (std::none_of(list.unfinished().begin(), list.unfinished().end(), is_its_kind)) continue;
    lockstep::FailedWorkRequest request;
    request.set_id(work.id());
    return Remedy{draw % 3 == 2 ? "/lockstep.Crashes/DiscardWork" : "/lockstep.Crashes/RetryWork", request.SerializeAsString()};
  }
  return std::nullopt;
}

bool has_crash_lines(const Plan& plan) {
  const auto is_crash_line = [](const Operation& line) {
    return line.what == kManualAlarmLine || std::count(kCrashLines.begin(), kCrashLines.end(), line.what) > 0;
  };
  return std::any_of(plan.operations.begin(), plan.operations.end(), is_crash_line);
}

void draw_crash_operator(io::sim::Decisions& decisions, Plan& plan) {
  // Some runs have one kind only, and some have bugs in close succession.
  const bool has_one_kind = decisions.happens("plan-crashes-of-one-kind", {}, 300'000);
  std::vector<Operation> lines;
  base::Duration at{};
  for (std::uint32_t left = 1 + static_cast<std::uint32_t>(decisions.below("plan-crashes", {}, 8)); left > 0; --left) {
    const bool follows_at_once = !lines.empty() && decisions.happens("plan-crash-follows", {left}, 250'000);
    if (!follows_at_once) at = decisions.between("plan-crash-at", {left}, {}, plan.faults_until);
    auto kind =
        static_cast<BugKind>(decisions.below("plan-crash-kind", {has_one_kind ? 0 : left}, static_cast<std::uint64_t>(BugKind::tick)));
    // Few ticks run several handlers, so half of the runs wait for one that does.
    if (kind == BugKind::timer && base::mix64(plan.seed, 0) % 2 != 0) kind = BugKind::tick;
    constexpr std::array kWithoutRecord = {BugKind::memory, BugKind::memory, BugKind::read_memory, BugKind::kills};
    const std::uint64_t other = decisions.below("plan-crash-leaves-no-record", {has_one_kind ? 0 : left}, 4 * kWithoutRecord.size());
    if (other < kWithoutRecord.size()) kind = kWithoutRecord[other];
    lines.push_back({plan.clients, left, at, std::string(kCrashLines[static_cast<std::size_t>(kind)])});
  }
  if (decisions.happens("plan-repeated-kills", {}, 250'000)) {
    const base::Duration when = decisions.between("plan-repeated-kills-at", {}, {}, plan.faults_until);
    lines.push_back({plan.clients, 40, when, std::string(kCrashLines[static_cast<std::size_t>(BugKind::repeated_kills)])});
  }
  constexpr std::array kOthers = {BugKind::throw_once, BugKind::throw_always, BugKind::throw_always, BugKind::throw_calls};
  for (std::uint32_t left = static_cast<std::uint32_t>(decisions.below("plan-exceptions", {}, 5)); left > 0; --left) {
    const BugKind kind = kOthers[decisions.below("plan-exception-kind", {left}, kOthers.size())];
    const base::Duration when = decisions.between("plan-exception-at", {left}, {}, plan.faults_until);
    lines.push_back({plan.clients, 50 + left, when, std::string(kCrashLines[static_cast<std::size_t>(kind)])});
  }
  if (plan.scenario == kLifeScenario) {
    const std::chrono::milliseconds upgrade_at(size_or(plan, kUpgradeAtSize, 0));
    const auto add = [&](std::uint32_t number, std::string_view what, base::Duration when) {
      if (decisions.below("plan-upgrade-fault", {number}, 3) == 0) lines.push_back({plan.clients, number, when, std::string(what)});
    };
    add(100, kCrashLines[static_cast<std::size_t>(BugKind::hook)], upgrade_at);
    add(101, kCrashLines[static_cast<std::size_t>(BugKind::fill)], {});
    add(102, kManualAlarmLine, upgrade_at + milliseconds(1));
  }
  append_client(std::move(lines), plan);
}

base::Result<bool> CrashOperators::take(const Operation& line) {
  const auto* const found = std::find(kCrashLines.begin(), kCrashLines.end(), line.what);
  if (line.what == kManualAlarmLine) lines_.add(line.client, {line.at, std::nullopt});
  if (found == kCrashLines.end()) return line.what == kManualAlarmLine || std::ranges::contains(kEarlierCrashLines, line.what);
  lines_.add(line.client, {line.at, static_cast<BugKind>(found - kCrashLines.begin())});
  return true;
}

std::unique_ptr<io::sim::Program> CrashOperators::start(io::sim::Node& node, ClientSetting setting) {
  return std::make_unique<CrashOperator>(node, lines_.of(setting.client), context_, *setting.machines);
}

std::optional<SystemUnderTest::Waiting> CrashOperators::unanswered() const {
  const std::vector<std::string> disabled = context_.oracle.replay().disabled();
  if (disabled.empty()) return std::nullopt;
  return SystemUnderTest::Waiting{"the operator has not been able to enable a handler (" + disabled.front() + ")"};
}

}  // namespace sim::service
