#include "core/service/recovery/build_monitor.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "core/base/hash.h"
#include "core/node/parse.h"
#include "core/service/recovery/recovery.h"

namespace service::inline lockstep_internal {

namespace {

constexpr base::Duration kBuildPollInterval = std::chrono::seconds(1);

bool reports_error(const lockstep::CrashReport& report, const CrashGate::Step& error) {
  return std::ranges::any_of(report.unconfirmed_errors(), [&error](const lockstep::CrashReport::Step& one) {
    return CrashGate::Step(base::LogIndex(one.entry()), one.step()) == error;
  });
}

}  // namespace

BuildMonitor::BuildMonitor(CallContext& context)
    : Agreement(context, kPeerCrashPath, context.config.heartbeat_interval), context_(context), machine_(context.machine) {}

bool BuildMonitor::are_builds_due() const {
  return machine_.crash_tables().has_crashes() && !context_.is_below_floor() && world_.clock.now() >= compares_builds_at_;
}

bool BuildMonitor::is_reached() const { return !are_builds_due() && machine_.crash_gate().unconfirmed_errors().empty(); }

// Without a majority, this leader may be the one that has diverged.
void BuildMonitor::confirm_errors(const std::vector<lockstep::CrashReport>& reports) {
  const base::Term term = context_.replica.status().term;
  std::set<CrashGate::Step> appended = std::exchange(confirmed_, {});
  if (std::exchange(confirming_term_, term) != term) appended.clear();

  const raft::Configuration& configuration = context_.replica.configuration();
  for (const CrashGate::Step& error : machine_.crash_gate().unconfirmed_errors()) {
    std::set<base::MemberId> witnesses = {machine_.member()};
    for (const lockstep::CrashReport& report : reports) {
      if (report.cluster_id() == machine_.cluster().value() && reports_error(report, error)) witnesses.emplace(report.member_id());
    }
    const auto is_voter = [&configuration](const raft::Member& member) { return configuration.is_voter(member.id); };
    const auto is_witness = [&](const raft::Member& member) { return is_voter(member) && witnesses.contains(member.id); };
    if (2 * std::ranges::count_if(configuration.members, is_witness) <= std::ranges::count_if(configuration.members, is_voter)) continue;

    const std::string command = encode_crash_command({CommandKind::confirm_error, error.first, {}, error.second});
    if (appended.contains(error) || context_.replica.append_amendment(command)) confirmed_.insert(error);
  }
}

// `running` has the builds of the members that have responded, and `is_complete` says whether all have.
std::optional<std::string> BuildMonitor::command_for(const CrashedHandler& handler, const std::set<std::uint64_t>& running,
                                                     bool is_complete) const {
  std::string enable = encode_crash_command({CommandKind::enable, {}, handler.name});
  const bool has_thrown = handler.builds.contains(kUnnamedBuilds);
  if (has_thrown && machine_.is_dropped(handler.name) && !machine_.schema().find_method(handler.name)) return enable;

  // Some of several builds may lack the fix for an exception, and would diverge at the next one.
  if (has_thrown && running.size() > 1) {
    const bool may_run = owner_named(handler.name) != WorkOwner::hook && !handler.is_disabled(HandlerRole::uncalled);
    if (!may_run || std::ranges::count(machine_.work().failed(), handler.name, &FailedWork::handler) == 0) return std::nullopt;
    const std::uint64_t id = base::mix64(machine_.header().write_count, handler.crashes.size());
    const auto role = static_cast<std::uint64_t>(HandlerRole::uncalled);
    return encode_crash_command({CommandKind::count_crash, {}, handler.name, role, false, id, handler.builds});
  }
  const auto has_crashed_in = [&handler](std::uint64_t build) { return handler.builds.contains(build); };
  return is_complete && std::ranges::none_of(running, has_crashed_in) ? std::optional(enable) : std::nullopt;
}

std::optional<std::string> BuildMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  std::vector<lockstep::CrashReport> reports;
  for (const std::optional<std::string>& answer : answers) {
    if (lockstep::CrashReport report; answer && node::parse(report, *answer)) reports.push_back(std::move(report));
  }
  confirm_errors(reports);
  if (!are_builds_due()) return std::nullopt;

  compares_builds_at_ = world_.clock.now() + kBuildPollInterval;
  std::set<std::uint64_t> running = {machine_.crash_gate().build()};
  for (const lockstep::CrashReport& report : reports) running.insert(report.build());
  for (const CrashedHandler& handler : machine_.crash_tables().all_crashed()) {
    if (std::optional<std::string> command = command_for(handler, running, reports.size() == answers.size())) return command;
  }
  return std::nullopt;
}

}  // namespace service
