#include "sim/etcd/auth/auth_clients.h"

#include <algorithm>
#include <utility>

#include "sim/etcd/kv/kv_clients.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

bool has_true_wall_clocks(const Plan& plan) {
  return std::ranges::none_of(plan.actions, [](const Action& action) {
    return action.kind == ActionKind::wall_jump || action.kind == ActionKind::clock_drift || action.is_suspension;
  });
}

}  // namespace

AuthClients::AuthClients(const Plan& plan, const ::etcd::ServerConfig& config, KvOracle& answers, LeaseOracle& leases, Findings& findings)
    : plan_(plan),
      answers_(answers),
      leases_(leases),
      oracle_(answers, {ClockErrors(plan), config.auth.token_ttl, config.auth.tokens != nullptr, has_true_wall_clocks(plan)}, findings),
      lines_(plan.clients) {}

base::Result<bool> AuthClients::take(const Operation& line) {
  base::Result<std::optional<AuthLine>> parsed = parse_auth_line(line.what);
  if (!parsed) return base::fail(parsed.error());
  if (!*parsed) return false;
  const std::string shown = (*parsed)->known_by == KnownBy::certificate ? (*parsed)->user : std::string();
  if (has(line.client) && certificate_of(line.client) != shown) {
    return base::fail(base::Code::invalid, "`" + line.what + "`: a client must use the same certificate in all of its lines");
  }
  lines_.add(line.client, {line.number, line.at, std::move(**parsed)});
  return true;
}

std::string AuthClients::certificate_of(std::uint32_t client) const {
  if (!has(client)) return "root";
  const AuthLine& line = lines_.of(client).front().line;
  return line.known_by == KnownBy::certificate ? line.user : std::string();
}

std::unique_ptr<io::sim::Program> AuthClients::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<ClientProgram<AuthClient>>(node, std::move(setting), plan_.faults_until, lines_.of(client),
                                                     AuthOracles{answers_, leases_, oracle_}, lines_.is_finished(client));
}

std::optional<SystemUnderTest::Waiting> AuthClients::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  return client ? std::optional(waiting_for_answers(answers_, *client)) : std::nullopt;
}

void AuthClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (!has_any()) return;
  const AuthCounts& users = oracle_.counts();
  counts["users_allowed"] = users.allowed;
  counts["users_changed"] = users.changes;
  counts["users_logins"] = users.logins;
  counts["users_refused"] = users.refused;
  counts["users_tokens_void"] = users.tokens_void;
}

}  // namespace sim::etcd
