// apps/lockstep/snapshot/restore_options.h: the flags of `lockstep snapshot restore`, which are etcdutl's (backup reference §7).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/lib/runs/flags.h"
#include "core/base/result.h"
#include "core/etcd/config.h"

namespace lockstep {

struct RestoreOptions {
  std::string file;
  std::string data_directory;
  std::string log_directory;  // empty: in the data directory
  etcd::ServerConfig config;  // name, initial cluster, token, and the URLs that the member advertises
  bool skips_checksum = false;
  std::uint64_t revision_bump = 0;
};

std::vector<runs::Flag> restore_flags();

// Validates the flags without reading any file. `invalid`: a malformed command line (exit code 128). `not_found`: the flags contradict each
// other, as a server's flags can (exit code 1). With the full name of a `service`, the defaults are those of its daemon.
base::Result<RestoreOptions> restore_options(const runs::Flags& flags, const std::string& service = "");

}  // namespace lockstep
