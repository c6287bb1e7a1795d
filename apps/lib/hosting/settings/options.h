// apps/lib/hosting/settings/options.h: the daemon's settings, as the types that it works with.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/discovery_options.h"
#include "apps/lib/hosting/settings/log_options.h"
#include "apps/lib/hosting/settings/tls_options.h"
#include "core/node/config.h"
#include "io/observer.h"
#include "io/world.h"

namespace node::inline lockstep_internal {
class Application;
}

namespace hosting::inline lockstep_internal {

inline constexpr const char* kFlightDirectoryName = "flight";  // in the data directory, unless --flight-recorder-dir is set

// The settings that concern the process rather than the node in it.
struct ProcessOptions {
  std::string data_directory;
  std::string log_directory;       // --wal-dir; empty: in the data directory, or wherever that has a link to
  bool has_log = false;            // the member has run before, or this is a replay
  bool shares_ports = false;       // --socket-reuse-port
  bool locks_memory = false;       // --memory-mlock
  bool skips_syncs = false;        // --unsafe-no-fsync
  std::uint64_t flight_bytes = 0;  // --flight-recorder-bytes
  std::string flight_directory;
  base::Duration flight_renew_interval{};
  TlsOptions tls;
  DiscoveryOptions discovery;
  io::Level log_level = io::Level::info;
  LogOptions log;
  std::vector<std::string> warnings;  // for the log
};

// Everything that the daemon needs to run a member, and the player to replay one.
struct Member {
  ProcessOptions options;
  node::Config config;
  // Takes `config`, to which the caller has added its process monitor and tools.
  std::function<std::unique_ptr<node::Application>(const io::World& world, const node::Config& config)> make_application;
};

// A program calls the following three in this order, and reads its own flags between them.
//
// Refuses settings that contradict each other or ask for what is not there (behaviour reference §7.2, §11.5, §11.8), in one
// line each. What node::validate() checks is left to it. `default_host` is the address that this machine is
// reached at, for members that listen everywhere and do not say what to advertise; empty when there is none.
// Settings that only a first start uses are not refused for a member that has a log, or in the replay of a flight recording.
Parsed<bool> read_member(const Settings& settings, const std::string& default_host, bool is_replay, ProcessOptions& options,
                         node::Config& config);
// The flight recorder, access by HTTP, and what the process requests from the kernel.
Parsed<bool> read_process(const Settings& settings, ProcessOptions& options, node::Config& config);
// Reads the settings of TLS and discovery.
Parsed<bool> read_connections(const Settings& settings, ProcessOptions& options, const node::Config& config);

// Without --memory-limit a member may use three quarters of these bytes, which the machine has. 0: unknown.
void use_memory_of(std::uint64_t machine_bytes, ProcessOptions& options, node::Config& config);

// Values in Settings have been checked, so these cannot fail. Requires: the flag is of that kind.
std::uint64_t count_of(const Settings& settings, std::string_view flag);
std::int64_t number_of(const Settings& settings, std::string_view flag);
bool boolean_of(const Settings& settings, std::string_view flag);
base::Duration duration_of(const Settings& settings, std::string_view flag);

}  // namespace hosting
