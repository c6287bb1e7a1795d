// apps/lib/hosting/dump/sources.h: reads the rows of a service's store from a backup, a stopped member or a running cluster.
//
// Each function verifies all that it reads, and runs no handler. After an error the consumer must drop the rows that it has received.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/lib/client/backup_source.h"
#include "apps/lib/client/setup.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/node/restore/row_consumer.h"
#include "core/service/schema.h"

namespace hosting::dump::inline lockstep_internal {

struct Origin {
  base::LogIndex applied;               // the rows are the state after this log entry
  std::vector<std::string> notes = {};  // what the operator must know about that state
};

base::Result<Origin> read_backup(base::Source& backup, const service::Schema& schema, node::RowConsumer& consumer);

// It changes nothing in the directory. The member cannot start meanwhile. Unless `allows_stale`, it fails if the WAL has commands that the
// store lacks.
base::Result<Origin> read_stopped_member(const std::string& directory, const service::Schema& schema, bool allows_stale,
                                         node::RowConsumer& consumer);

struct DownloadOptions {
  std::string token;  // empty: none
  base::Duration dial_timeout{};
  std::optional<base::Duration> command_timeout;
  bool allows_corrupt = false;
  bool allows_stale = false;
};
// Saves the backup of the first member that sends one in a temporary file. A member must keep old pages until it has sent its backup, so
// the rows are not decoded meanwhile.
base::Result<lockstep::BackupSource> download_backup(client::Setup& cluster, const DownloadOptions& options);

}  // namespace hosting::dump
