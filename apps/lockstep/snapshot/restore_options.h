// apps/lockstep/snapshot/restore_options.h: the command line of `lockstep snapshot restore`, with the flags and defaults of etcd's (backup reference §7).
#pragma once

#include <cstdint>
#include <string>

#include "apps/lockstep/client/flags.h"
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

std::string restore_flags_help();

// Whatever can be told from the text. `invalid`: the arguments are none (exit code 128); `not_found`: they contradict each other as the
// flags of a server can (exit code 1).
base::Result<Flags> parse_restore_flags(const std::vector<std::string>& arguments);
base::Result<RestoreOptions> restore_options(const Flags& flags);

}  // namespace lockstep
