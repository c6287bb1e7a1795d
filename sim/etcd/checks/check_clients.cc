#include "sim/etcd/checks/check_clients.h"

#include <algorithm>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/node/parse.h"

namespace sim::etcd {

VersionClient::VersionClient(const io::World& world, ClientSetting setting, base::Duration faults_until,
                             std::vector<ScheduledVersionLine> lines, CheckOracle& oracle, StatusOracle& statuses)
    : world_(world),
      oracle_(oracle),
      statuses_(statuses),
      lines_(lines.begin(), lines.end()),
      caller_(world, {std::move(setting.servers), faults_until, std::move(setting.broken), "version-server", "version-next-server"},
              setting.request_timeout) {}

void VersionClient::go_on() {
  if (!lines_.empty()) world_.clock.arm(*this, std::max(base::Instant(lines_.front().at), world_.clock.now()));
}

void VersionClient::on_timer() {
  const VersionLine line = lines_.front().line;
  lines_.pop_front();
  if (line.verb == VersionVerb::look) {
    caller_.go_elsewhere();  // so that every member gets checked
    return caller_.ask("/etcdserverpb.Maintenance/Status", {}, [this](const rpc::Status& status, std::string_view answer) {
      etcdserverpb::StatusResponse response;
      if (status.code == rpc::StatusCode::ok && ::etcd::parse(response, answer)) {
        oracle_.on_status(response);
        statuses_.on_status(caller_.server(), response);
      }
      go_on();
    });
  }
  etcdserverpb::DowngradeRequest request;
  request.set_action(static_cast<etcdserverpb::DowngradeRequest::DowngradeAction>(line.verb));
  if (line.verb != VersionVerb::cancel) request.set_version("3." + std::to_string(line.minor));
  const base::LogIndex since = oracle_.committed();
  caller_.ask("/etcdserverpb.Maintenance/Downgrade", request.SerializeAsString(),
              [this, line, since](const rpc::Status& status, std::string_view answer) {
                etcdserverpb::DowngradeResponse response;
                if (status.code != rpc::StatusCode::ok) oracle_.on_error(line, since, status);
                else if (::etcd::parse(response, answer)) oracle_.on_answer(line, since, response);
                go_on();
              });
}

base::Result<bool> CheckClients::take(const Operation& line) {
  base::Result<std::optional<VersionLine>> parsed = parse_version_line(line.what);
  if (!parsed) return base::fail(parsed.error());
  if (!*parsed) return false;
  lines_.add(line.client, {line.number, line.at, **parsed});
  return true;
}

std::unique_ptr<io::sim::Program> CheckClients::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<ClientProgram<VersionClient>>(node, std::move(setting), plan_.faults_until, lines_.of(client), oracle_,
                                                        statuses_);
}

void CheckClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (!lines_.has_any()) return;
  counts["checks_alarms"] = oracle_.counts().alarms;
  counts["checks_downgrades"] = oracle_.versions().downgrades();
  counts["checks_versions_answered"] = oracle_.counts().answers;
  counts["checks_ms_until_alarms"] = static_cast<std::uint64_t>(oracle_.counts().until_alarms / std::chrono::milliseconds(1));
}

}  // namespace sim::etcd
