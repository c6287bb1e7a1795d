#include "sim/etcd/lease/lease_clients.h"

#include <algorithm>

#include "sim/etcd/kv/kv_clients.h"
#include "sim/node/client/stock_network.h"
#include "sim/oracles/progress.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

// An upper limit for the leases that exist at the same time. Other kinds of clients also grant a few.
std::uint64_t leases_at_most(const Plan& plan) {
  constexpr std::uint64_t kOfOthers = 30;
  const auto grants = [](const Operation& line) { return line.what.starts_with("lease grant") || line.what.starts_with("lease lock"); };
  return kOfOthers + static_cast<std::uint64_t>(std::ranges::count_if(plan.operations, grants));
}

// How long a new leader postpones the last lease when few leases may expire per second. With a daemon's limits this is negligible.
base::Duration spread_of(const ::etcd::Limits& limits, std::uint64_t leases) {
  return std::chrono::seconds(leases / limits.lease_expiries_per_second);
}

// How late the last lease ends when all expire together, and a member finds and revokes only a few at a time.
base::Duration pace_of(const ::etcd::Limits& limits, std::uint64_t leases) {
  return std::chrono::milliseconds(500 * (leases / limits.lease_revokes_per_scan)) + spread_of(limits, leases);
}

// A member that has to restart does so soon, and the new leader then resets the TTL of every lease.
LeaseRules lease_rules(const Plan& plan, const ::etcd::ServerConfig& config) {
  const std::uint64_t leases = leases_at_most(plan);
  return {ClockErrors(plan),
          config.election_timeout,
          config.lease_ttl_min(),
          plan.faults_until + kReadyWithin,
          config.request_timeout() + pace_of(config.tuning.limits, leases),
          spread_of(config.tuning.limits, leases),
          pace_of(config.tuning.limits, leases)};
}

}  // namespace

LeaseClients::LeaseClients(const Plan& plan, const ::etcd::ServerConfig& config, KvOracle& answers, Findings& findings)
    : ParsingClientKind(plan, parse_scheduled<LeaseLine, parse_lease_line>),
      plan_(plan),
      answers_(answers),
      oracle_(answers, lease_rules(plan, config), findings) {}

std::unique_ptr<io::sim::Program> LeaseClients::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<StockProgram<Lessee>>(node, setting.library, LesseeOptions{setting, plan_.faults_until}, lines_.of(client), book_,
                                                answers_, oracle_, lines_.is_finished(client));
}

std::optional<SystemUnderTest::Waiting> LeaseClients::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  return client ? std::optional(waiting_for_answers(answers_, *client)) : std::nullopt;
}

void LeaseClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (!lines_.has_any()) return;
  const LeaseCounts& leases = oracle_.counts();
  counts["lease_granted"] = leases.granted;
  counts["lease_lines"] = oracle_.lines().count();
  counts["lease_locks"] = oracle_.locks().held();
  counts["lease_looked"] = leases.looked;
  counts["lease_lost"] = leases.lost;
  counts["lease_ran_out"] = leases.ran_out;
  counts["lease_ran_out_in_calm"] = leases.ran_out_in_calm;
  counts["lease_renewed"] = leases.renewed;
  counts["lease_revoked"] = leases.revoked;
  counts["lease_waiters_woken"] = oracle_.lines().woken();
}

}  // namespace sim::etcd
