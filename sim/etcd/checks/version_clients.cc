#include "sim/etcd/checks/version_clients.h"

#include "core/api/maintenance.pb.h"
#include "core/node/parse.h"

namespace sim::etcd::inline lockstep_internal {

VersionClients::VersionClients(const Plan& plan, const KvOracle& log, const Roster& roster, Findings& findings)
    : CheckClients(
          plan, log.alarms(), [&log](base::LogIndex index) { return log.position(index)->revision; }, roster, findings),
      oracle_(findings) {}

void VersionClients::on_committed(const base::Entry& entry, base::Duration now) {
  oracle_.on_committed(entry);
  CheckClients::on_committed(entry, now);
}

base::Result<bool> VersionClients::is_own(const std::string& line) const {
  const base::Result<std::optional<VersionLine>> parsed = parse_version_line(line);
  if (!parsed) return base::fail(parsed.error());
  return parsed->has_value() && (*parsed)->verb != VersionVerb::look;
}

void VersionClients::send_own_request(Caller& caller, const std::string& text, const std::function<void()>& done) {
  const VersionLine line = **parse_version_line(text);
  etcdserverpb::DowngradeRequest request;
  request.set_action(static_cast<etcdserverpb::DowngradeRequest::DowngradeAction>(line.verb));
  if (line.verb != VersionVerb::cancel) request.set_version("3." + std::to_string(line.minor));
  const base::LogIndex since = oracle_.committed();
  caller.ask("/etcdserverpb.Maintenance/Downgrade", request.SerializeAsString(),
             [this, line, since, done](const rpc::Status& status, std::string_view answer) {
               etcdserverpb::DowngradeResponse response;
               if (status.code != rpc::StatusCode::ok) oracle_.on_error(line, since, status);
               else if (node::parse(response, answer)) oracle_.on_answer(line, since, response);
               done();
             });
}

void VersionClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  CheckClients::add_counts(counts);
  if (!has_any()) return;
  counts["checks_downgrades"] = oracle_.versions().downgrades();
  counts["checks_versions_answered"] = oracle_.answers();
}

}  // namespace sim::etcd
