#include "sim/node/quota/quota_operators.h"

#include <string>
#include <utility>

#include "sim/node/sizes/sizes.h"

namespace sim::inline lockstep_internal {

QuotaOperators::QuotaOperators(const Plan& plan, const AlarmLog& alarms, StoreSpace& space, Findings& findings)
    : plan_(plan),
      space_(space),
      oracle_(alarms, static_cast<std::int64_t>(size_or(plan, kQuotaSize, 0)), findings),
      lines_(plan.clients) {}

base::Result<bool> QuotaOperators::take(const Operation& line) {
  const base::Result<std::optional<QuotaVerb>> verb = parse_quota_line(line.what);
  if (!verb) return base::fail(verb.error());
  if (!*verb) return false;
  if (!space_.keeps_history() && (**verb == QuotaVerb::compact || **verb == QuotaVerb::defragment))
    return base::fail(base::Code::invalid, "`" + line.what + "` needs an application that keeps a history");
  lines_.add(line.client, {line.number, line.at, **verb});
  return true;
}

std::unique_ptr<io::sim::Program> QuotaOperators::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<ClientProgram<QuotaOperator>>(node, std::move(setting), plan_.faults_until, lines_.of(client),
                                                        QuotaOracles{space_, oracle_}, lines_.is_finished(client));
}

void QuotaOperators::on_committed(const base::Entry& entry, base::Duration /*now*/) {
  oracle_.on_committed(entry.id.index, space_.growth_of(entry));
}

std::optional<SystemUnderTest::Waiting> QuotaOperators::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  if (!client) return std::nullopt;
  return SystemUnderTest::Waiting{"operator " + std::to_string(*client) + " has not freed space yet"};
}

void QuotaOperators::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (!lines_.has_any()) return;
  const AlarmCounts& alarms = oracle_.counts();
  counts["alarms_ended"] = alarms.ended;
  counts["alarms_listed"] = alarms.listed;
  counts["alarms_raised"] = alarms.raised;
}

}  // namespace sim
