// apps/lockstep/bench/options.h: the command line of `lockstep bench`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/client/endpoint.h"
#include "apps/lockstep/client/login.h"
#include "apps/lib/runs/flags.h"
#include "core/base/result.h"
#include "io/network.h"
#include "io/real/tls/settings.h"

namespace lockstep {

enum class LoadKind : std::uint8_t {
  put,
  range,      // of one key
  txn,        // if the key is as this client last saw it then put, else get: an update as Kubernetes makes it
  mixed,      // ranges and puts
  watch,      // puts below a prefix that many watch
  lease,      // leases are granted, renewed, and revoked or left to run out
  footprint,  // not a load over time: memory, disk and restart with a full key space
};
std::string_view to_text(LoadKind kind);

// What is sent. The same numbers, the same requests: the targets of a pair see the same load.
struct LoadOptions {
  LoadKind kind = LoadKind::put;
  unsigned clients = 1;      // operations in flight
  unsigned connections = 0;  // 0: one for every ten clients
  std::uint64_t operations = 10000;
  double seconds = 0;        // other than 0: by time instead of by number
  double rate = 0;           // operations per second by plan; 0: each client as soon as it has its answer
  std::size_t key_bytes = 8;
  std::size_t value_bytes = 256;
  std::uint64_t key_space = 10000;  // how many keys; of lease: how many leases
  bool sequential = false;
  bool kubernetes = false;  // its key names instead of key_bytes, and values within a third of value_bytes
  bool serializable = false;
  unsigned read_percent = 80;  // of mixed
  // Of watch, where `clients` is how many puts are outstanding.
  unsigned watchers = 100;
  unsigned streams = 10;       // that the watchers share; of lease: the renewals
  unsigned slow_streams = 0;   // besides them, of streams whose client reads nothing
  std::uint64_t behind = 0;    // where a late watcher begins, in puts before the run; 0: there is none
  bool until_told = false;     // a client goes on when every watcher has been told, not when it has its answer
  bool idle = false;           // memory of the watchers, or of the leases, instead of a load
  // Of lease, where `operations` are renewals.
  bool with_keys = false;      // each lease has one
  bool run_out = false;        // when they have been renewed, until the last one is gone
  std::int64_t ttl_seconds = 3600;
  std::uint64_t seed = 1;
};

// A server under test: one that runs, or a program that is started for it.
struct TargetOptions {
  io::Address address;  // of one that runs
  std::string program;  // or empty
  int pid = 0;          // of one that runs: whose CPU is measured; 0: nobody's
};

struct BenchOptions {
  LoadOptions load;
  io::real::tls::Settings tls;         // of the clients
  User user;                           // as whom they ask
  bool is_secure = false;              // servers that are started here speak TLS
  std::vector<TargetOptions> targets;  // one, or two that alternate
  unsigned pairs = 1;                  // how often each is measured
  bool fill = false;                   // write every key first, also to a server that runs already
  bool json = false;
};

inline bool has_tls_files(const io::real::tls::Settings& tls) { return !tls.trusted_ca_file.empty() || tls.own.is_given(); }

std::vector<runs::Flag> bench_flags();
// invalid: with one line that says what is wrong.
base::Result<BenchOptions> parse_bench_options(const runs::Flags& flags);

// Of watch: of the streams; the puts have one of their own.
unsigned connection_count(const LoadOptions& load);

}  // namespace lockstep
