// apps/lockstepd/options.h: what the daemon is told, as the types that it works with.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/lockstepd/command_line.h"
#include "apps/lockstepd/discovery_options.h"
#include "apps/lockstepd/log_options.h"
#include "apps/lockstepd/tls_options.h"
#include "core/etcd/config.h"
#include "io/observer.h"

namespace lockstepd {

struct Options {
  etcd::ServerConfig config;
  std::string data_directory;
  std::string log_directory;  // --wal-dir; empty: in the data directory, or wherever that has a link to
  bool shares_ports = false;  // --socket-reuse-port
  bool locks_memory = false;  // --memory-mlock
  bool skips_syncs = false;   // --unsafe-no-fsync
  std::uint64_t flight_bytes = 0;  // --flight-recorder-bytes
  std::string flight_directory;
  TlsOptions tls;
  DiscoveryOptions discovery;
  io::Level log_level = io::Level::info;
  LogOptions log;
  std::vector<std::string> warnings;  // for the log
};

// Refuses settings that contradict each other or ask for what is not there (behaviour reference §7.2, §11.5, §11.8), in one
// line each. What etcd::validate() checks is left to it. `default_host` is the address that this machine is
// reached at, for members that listen everywhere and do not say what to advertise; empty when there is none.
// Settings that only a first start uses are not refused for a member that has a log, or in the replay of a flight recording.
Parsed<Options> make_options(const Settings& settings, const std::string& default_host, bool is_replay = false);

// Without --memory-limit a member may use three quarters of these bytes, which the machine has. 0: nobody knows.
void use_memory_of(std::uint64_t machine_bytes, Options& options);

}  // namespace lockstepd
