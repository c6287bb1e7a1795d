#include "sim/etcd/quota/quota_operators.h"

#include <algorithm>
#include <string>
#include <utility>

namespace sim::etcd {

base::Result<bool> QuotaOperators::take(const Operation& line) {
  const base::Result<std::optional<QuotaVerb>> verb = parse_quota_line(line.what);
  if (!verb) return base::fail(verb.error());
  if (!*verb) return false;
  lines_.add(line.client, {line.number, line.at, **verb});
  return true;
}

std::unique_ptr<io::sim::Program> QuotaOperators::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<ClientProgram<QuotaOperator>>(node, std::move(setting), plan_.faults_until, lines_.of(client),
                                                        QuotaOracles{answers_, oracle_}, lines_.is_finished(client));
}

void QuotaOperators::on_committed(const base::Entry& entry, base::Duration now) {
  oracle_.on_committed(entry);
  if (now < plan_.faults_until) revision_ = answers_.model().revision();
}

std::optional<Tenant::Waiting> QuotaOperators::unchanged() const {
  using Mode = ::etcd::AutoCompaction::Mode;
  if (own_compactions_.mode == Mode::off) return std::nullopt;
  const std::int64_t due = own_compactions_.mode == Mode::revision ? revision_ - own_compactions_.revisions : revision_;
  const ModelAlarms& alarms = answers_.alarms().newest();
  const bool is_refused =
      std::any_of(alarms.begin(), alarms.end(), [](const ModelAlarm& one) { return one.first == etcdserverpb::CORRUPT; });
  if (due < 1 || is_refused || answers_.model().compacted() >= due) return std::nullopt;
  return Tenant::Waiting{"auto-compaction should have reached revision " + std::to_string(due) + ", but has only reached " +
                         std::to_string(answers_.model().compacted())};
}

std::optional<Tenant::Waiting> QuotaOperators::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  if (!client) return std::nullopt;
  return Tenant::Waiting{"operator " + std::to_string(*client) + " has not freed space yet"};
}

void QuotaOperators::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (!lines_.has_any()) return;
  const AlarmCounts& alarms = oracle_.counts();
  counts["alarms_ended"] = alarms.ended;
  counts["alarms_listed"] = alarms.listed;
  counts["alarms_raised"] = alarms.raised;
}

}  // namespace sim::etcd
