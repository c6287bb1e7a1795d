#include "sim/node/backup/backup_clients.h"

#include <string>

#include "sim/node/client/stock_network.h"

namespace sim::inline lockstep_internal {

std::unique_ptr<io::sim::Program> BackupClients::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<StockProgram<Saver>>(node, setting.library, setting, plan_.faults_until, lines_.of(client), oracle_,
                                               lines_.is_finished(client));
}

std::optional<SystemUnderTest::Waiting> BackupClients::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  if (!client) return std::nullopt;
  return SystemUnderTest::Waiting{"client " + std::to_string(*client) + " still waits for a backup", {}};
}

void BackupClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (lines_.has_any()) counts["backups"] = oracle_.count();
}

}  // namespace sim
