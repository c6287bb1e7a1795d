// core/etcd/import/commands.h: translates the entries of etcd's log into commands of ours (docs/formats/etcd-command.md).
//
// Both logs hold the client's request and its user, and both servers decide the outcome when they apply the entry. So the state machine
// replays the translated entries like any others.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/command.h"
#include "core/etcd/config.h"
#include "core/etcd/import/wal_reader.h"
#include "core/etcd/restore/backup_file.h"
#include "io/random.h"

namespace etcd::inline lockstep_internal {

struct EtcdRequest {
  CommandKind kind = CommandKind::put;
  std::string message;
  std::string user;
  std::uint64_t auth_revision = 0;
};

// Returns nullopt if the entry cannot change the database. The error continues a sentence about the entry.
base::Result<std::optional<EtcdRequest>> parse_request(const EtcdEntry& entry);

// Returns a command record for each entry that may change `database`. Fails if etcd and this server might decide an entry differently.
// In jobs only: it may hash passwords.
base::Result<std::vector<std::string>> translate_entries(const std::vector<EtcdEntry>& entries, const BackupFile& database,
                                                         const ServerConfig& config, io::Random& random);

}  // namespace etcd
