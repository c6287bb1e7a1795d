#include "sim/etcd/kv/kv_clients.h"

#include <utility>
#include <vector>

#include "sim/etcd/sizes/sizes.h"
#include "sim/node/client/stock_network.h"

namespace sim::etcd::inline lockstep_internal {

SystemUnderTest::Waiting waiting_for_answers(const KvOracle& oracle, std::uint32_t client) {
  return {"client " + std::to_string(client) + " has not received its last responses", Subject{oracle.newest_of(client), {}, {}}};
}

base::Result<bool> KvClients::take(const Operation& line) {
  base::Result<KvOperation> parsed = parse_operation(line.what);
  if (!parsed) return base::fail(parsed.error());
  if (parsed->kind == OperationKind::move && parsed->member >= plan_.members) {
    return base::fail(base::Code::invalid, "`" + line.what + "` names a member that does not exist");
  }
  lines_.add(line.client, {line.number, line.at, std::move(*parsed)});
  return true;
}

std::unique_ptr<io::sim::Program> KvClients::start(io::sim::Node& node, ClientSetting setting) {
  ClientOptions options;
  options.client = setting.client;
  options.servers = std::move(setting.servers);
  options.request_timeout = setting.request_timeout;
  if (roams_) options.roams_until = plan_.faults_until;
  options.calm_from = plan_.faults_until;
  options.removals = &removals_;
  options.machines = setting.machines;
  const std::uint32_t client = setting.client;
  options.speaks_json = speaks_json(plan_, client);
  if (options.speaks_json) setting.library = Library::own;
  options.library = setting.library;
  options.speaks_gzip = setting.speaks_gzip;
  std::vector<ClientOperation> operations = lines_.of(client);
  // The gateway has no RangeStream. A Range returns the same data.
  for (ClientOperation& one : operations) {
    if (options.speaks_json && one.operation.kind == OperationKind::stream) one.operation.kind = OperationKind::get;
  }
  return std::make_unique<StockProgram<Client>>(node, setting.library, std::move(options), std::move(operations), oracle_,
                                                lines_.is_finished(client));
}

std::optional<SystemUnderTest::Waiting> KvClients::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  return client ? std::optional(waiting_for_answers(oracle_, *client)) : std::nullopt;
}

}  // namespace sim::etcd
