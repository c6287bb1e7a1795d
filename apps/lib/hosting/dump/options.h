// apps/lib/hosting/dump/options.h: the command line of `dump`.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/client/setup.h"
#include "apps/lib/hosting/dump/sources.h"
#include "apps/lib/runs/flags.h"
#include "core/base/result.h"
#include "core/rpc/status.h"
#include "core/service/inspect/catalog.h"
#include "lockstep/scan.h"

namespace hosting::dump::inline lockstep_internal {

// The rows that --table and --prefix select.
struct Selection {
  // An empty map selects all tables but the internal ones, including those that this build lacks.
  std::map<std::string, lockstep::detail::KeyRange, std::less<>> ranges;

  bool has_table(std::string_view table) const;
  bool has_row(std::string_view table, std::string_view key) const;
};

struct Options {
  std::string path;                      // the path of a backup or a data directory; empty exactly if there is a cluster
  std::optional<client::Setup> cluster;  // not connected yet
  DownloadOptions download;
  Selection selection;
  std::string sqlite_path;  // empty: JSON on stdout
};

// Other commands reach a cluster with the same flags. read_cluster() reads these, --endpoints and --command-timeout.
std::vector<runs::Flag> connection_flags();
base::Status read_cluster(const runs::Flags& flags, Options& options);
base::Result<base::Duration> read_timeout(const runs::Flags& flags, std::string_view name);

std::vector<runs::Flag> dump_flags();
// Fails with `invalid` and a one-line message.
base::Result<Options> read_options(const runs::Flags& flags, const std::vector<service::TableInfo>& catalog);

// Explains a member's UNAUTHENTICATED or PERMISSION_DENIED. `action` is what only administrators may do.
std::string admin_refusal_text(const rpc::Status& status, std::string_view action);

}  // namespace hosting::dump
