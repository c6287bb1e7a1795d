#include "apps/lockstep/bench/options.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "apps/lockstep/bench/watch_tracker.h"
#include "apps/lockstep/client/client_flags.h"
#include "core/base/byte_size.h"
#include "core/base/format.h"
#include "core/base/number.h"

namespace lockstep {

namespace {

using runs::usage_error;

// Parses an integer in [least, most].
std::optional<std::uint64_t> whole_number(std::string_view text, std::uint64_t least, std::uint64_t most) {
  const std::optional<std::uint64_t> value = base::parse_number<std::uint64_t>(text);
  return value && *value >= least && *value <= most ? value : std::nullopt;
}

std::optional<double> positive_number(std::string_view text) {
  const std::optional<double> value = base::parse_number<double>(text);
  return value && std::isfinite(*value) && *value > 0 ? value : std::nullopt;
}

struct Option;

// The options parsed so far, and the values that can be validated only after the last flag.
struct OptionsReading {
  BenchOptions out;
  int pids[2] = {0, 0};
  std::string_view user, password;
  std::vector<std::pair<std::size_t, std::string_view>> endpoints;  // the index of a target, and its text
  bool has_kind = false;
  std::vector<const Option*> given;

  bool has(std::string_view name) const;
};

// Returns what the option expects if the value is invalid, or else an empty string.
using Take = std::string (*)(OptionsReading& reading, std::string_view value);

template <typename Field>
std::string take_whole(Field& field, std::string_view value, std::uint64_t least, std::uint64_t most) {
  const std::optional<std::uint64_t> number = whole_number(value, least, most);
  if (!number) return base::format("a number from {} to {}", least, most);
  field = static_cast<Field>(*number);
  return {};
}

template <auto Member, std::uint64_t Least, std::uint64_t Most>
std::string take_number(OptionsReading& reading, std::string_view value) {
  return take_whole(reading.out.load.*Member, value, Least, Most);
}

template <auto Member, std::uint64_t Least>
std::string take_size(OptionsReading& reading, std::string_view value) {
  constexpr std::uint64_t kBytesMax = 1U << 20U;  // slightly below the request size limit
  const base::Result<std::uint64_t> bytes = base::parse_byte_size(value);
  if (!bytes || std::cmp_less(*bytes, Least) || *bytes > kBytesMax)
    return "a size from " + std::to_string(Least) + " to 1MiB, such as 256 or 4KiB";
  reading.out.load.*Member = *bytes;
  return {};
}

std::string take_positive(double& field, std::string_view value) {
  field = positive_number(value).value_or(0);
  return field > 0 ? "" : "a positive number";
}

template <typename Text>
std::string take_text(Text& field, std::string_view value) {
  field = value;
  return value.empty() ? "a value" : "";
}

std::string enable_option(bool& field) {
  field = true;
  return {};
}

template <auto Member>
std::string take_switch(OptionsReading& reading, std::string_view) {
  return enable_option(reading.out.load.*Member);
}

std::string take_program(OptionsReading& reading, std::string_view value) {
  return take_text(reading.out.targets.emplace_back().program, value);
}

std::string take_endpoint(OptionsReading& reading, std::string_view value) {
  const std::optional<io::Address> address = parse_address(value);
  if (!address) return "HOST:PORT";
  reading.endpoints.emplace_back(reading.out.targets.size(), value);
  reading.out.targets.push_back({*address, {}, 0});
  return {};
}

struct Option {
  runs::Flag flag;
  Take take;
  std::string_view loads = {};  // the loads that accept the flag; empty: all
};

constexpr Option kOptions[] = {
    {{"endpoint", "HOST:PORT", "running server to measure; give the flag twice to compare two servers"}, take_endpoint},
    {{"pid", "PID", "local process ID of the first running server, to measure its CPU time"},
     [](OptionsReading& r, std::string_view v) { return take_whole(r.pids[0], v, 1, INT32_MAX); }},
    {{"pid2", "PID", "local process ID of the second running server, to measure its CPU time"},
     [](OptionsReading& r, std::string_view v) { return take_whole(r.pids[1], v, 1, INT32_MAX); }},
    {{"spawn", "PROGRAM", "start this lockstepd or etcd binary with an empty data directory, measure it, and stop it"}, take_program},
    {{"against", "PROGRAM", "start this binary as a second server, and compare the two"}, take_program},
    {kCaFlag, [](OptionsReading& r, std::string_view v) { return take_text(r.out.tls.trusted_ca_file, v); }},
    {kCertFlag, [](OptionsReading& r, std::string_view v) { return take_text(r.out.tls.own.certificate_file, v); }},
    {kKeyFlag, [](OptionsReading& r, std::string_view v) { return take_text(r.out.tls.own.key_file, v); }},
    {kUserFlag, [](OptionsReading& r, std::string_view v) { return take_text(r.user, v); }},
    {kPasswordFlag, [](OptionsReading& r, std::string_view v) { return take_text(r.password, v); }},
    {{"tls", "", "enable TLS on the servers that --spawn and --against start"},
     [](OptionsReading& r, std::string_view) { return enable_option(r.out.is_secure); }},
    {{"pairs", "N", "number of runs per server; two servers alternate (default: 5 for two servers, otherwise 1)"},
     [](OptionsReading& r, std::string_view v) { return take_whole(r.out.pairs, v, 1, 1000); }},
    {{"clients", "N", "number of operations in flight (default: 1; 100 for lease)"}, take_number<&LoadOptions::clients, 1, 100000>},
    {{"connections", "N", "number of connections (default: one per ten clients, or per ten streams for watch)"},
     take_number<&LoadOptions::connections, 1, 10000>},
    {{"operations", "N", "number of operations per run (default: 10000; one renewal per lease for lease)"},
     take_number<&LoadOptions::operations, 1, 1000000000000>},
    {{"seconds", "SECONDS", "duration of each run, instead of --operations"},
     [](OptionsReading& r, std::string_view v) { return take_positive(r.out.load.seconds, v); }},
    {{"rate", "N", "start this many operations per second; latency counts from each scheduled start (default: no limit)"},
     [](OptionsReading& r, std::string_view v) -> std::string {
       return take_positive(r.out.load.rate, v).empty() && r.out.load.rate <= 1e7 ? "" : "a positive number up to 10000000";
     }},
    {{"key-bytes", "SIZE", "size of each key, such as 64 or 1KiB", "8"}, take_size<&LoadOptions::key_bytes, 1>},
    {{"value-bytes", "SIZE", "size of each value, such as 100K or 512KiB; at most 1MiB", "256"}, take_size<&LoadOptions::value_bytes, 0>},
    {{"key-space", "N", "number of distinct keys", "10000"}, take_number<&LoadOptions::key_space, 1, 1000000000>},
    {{"sequential", "", "use the keys in order instead of at random"}, take_switch<&LoadOptions::sequential>},
    {{"kubernetes", "", "name the keys as Kubernetes does (about 48 bytes), and vary each value by up to a third of --value-bytes"},
     take_switch<&LoadOptions::kubernetes>,
     "put, range, txn, mixed, footprint"},
    {{"serializable", "", "send serializable reads instead of linearizable ones"}, take_switch<&LoadOptions::serializable>},
    {{"reads", "PERCENT", "for mixed: percentage of operations that are reads", "80"}, take_number<&LoadOptions::read_percent, 0, 100>},
    {{"watchers", "N", "for watch: number of watchers on the written prefix", "100"},
     take_number<&LoadOptions::watchers, 1, 10000000>,
     "watch"},
    {{"streams", "N", "for watch and lease: number of gRPC streams that the watchers or the renewals share", "10"},
     take_number<&LoadOptions::streams, 1, 100000>,
     "watch and lease"},
    {{"until-told", "", "for watch: a client sends its next put only after every watcher has received the previous one"},
     take_switch<&LoadOptions::until_told>,
     "watch"},
    {{"slow-streams", "N", "for watch: add N streams that read no events while the puts run"},
     take_number<&LoadOptions::slow_streams, 1, 100000>,
     "watch"},
    {{"behind", "N", "for watch: add one watcher that starts N puts in the past"},
     take_number<&LoadOptions::behind, 1, 100000000>,
     "watch"},
    {{"idle", "", "for watch and lease: measure the server's memory per idle watcher or lease"},
     take_switch<&LoadOptions::idle>,
     "watch and lease"},
    {{"leases", "N", "for lease: number of leases (default: 100000)"}, take_number<&LoadOptions::key_space, 1, 100000000>, "lease"},
    {{"keys", "", "for lease: attach one key to each lease"}, take_switch<&LoadOptions::with_keys>, "lease"},
    {{"ttl", "SECONDS", "for lease: TTL of each lease (default: 3600; 60 with --run-out)"},
     take_number<&LoadOptions::ttl_seconds, 1, 9000000000>,
     "lease"},
    {{"run-out", "", "for lease: stop renewing, and measure how long all leases take to expire"},
     take_switch<&LoadOptions::run_out>,
     "lease"},
    {{"seed", "N", "seed of the random keys and values", "1"}, take_number<&LoadOptions::seed, 0, UINT64_MAX>},
    {{"fill", "", "write every key before the first run; automatic if the load reads from a server that --spawn starts"},
     [](OptionsReading& r, std::string_view) { return enable_option(r.out.fill); }},
    {{"json", "", "print the result as JSON"}, [](OptionsReading& r, std::string_view) { return enable_option(r.out.json); }},
};

constexpr LoadKind kKinds[] = {LoadKind::put,   LoadKind::range, LoadKind::txn,      LoadKind::mixed,
                               LoadKind::watch, LoadKind::lease, LoadKind::footprint};

std::optional<LoadKind> parse_kind(std::string_view text) {
  for (const LoadKind kind : kKinds) {
    if (to_text(kind) == text) return kind;
  }
  return std::nullopt;
}

// `put, range, … or footprint`
std::string kind_list() {
  std::string out(to_text(kKinds[0]));
  for (std::size_t i = 1; i < std::size(kKinds); ++i) out.append(i + 1 < std::size(kKinds) ? ", " : " or ").append(to_text(kKinds[i]));
  return out;
}

bool OptionsReading::has(std::string_view name) const {
  return std::ranges::any_of(given, [&](const Option* option) { return option->flag.name == name; });
}

base::Status check_watch(const BenchOptions& options) {
  const LoadOptions& load = options.load;
  if (load.seconds > 0) return usage_error("the watch load does not support --seconds; use --operations");
  if (load.streams > load.watchers) return usage_error("--streams must not exceed --watchers");
  if (load.connections > load.streams) return usage_error("--connections must not exceed --streams");
  if (load.value_bytes < kPutNumberBytes)
    return usage_error("--value-bytes must be at least 16 for watch, because each value starts with the number of its put");
  if (load.idle && (load.slow_streams > 0 || load.behind > 0))
    return usage_error("--idle cannot be combined with --slow-streams or --behind");
  return {};
}

// Applies the defaults of the lease load, and validates its flags.
base::Status finish_lease(OptionsReading& reading) {
  LoadOptions& load = reading.out.load;
  if (load.seconds > 0) return usage_error("the lease load does not support --seconds; use --operations");
  if (load.idle && load.run_out) return usage_error("--idle cannot be combined with --run-out");
  if (reading.has("key-space")) return usage_error("the lease load does not support --key-space; use --leases");
  if (!reading.has("leases")) load.key_space = 100000;
  if (!reading.has("clients")) load.clients = 100;
  if (!reading.has("operations")) load.operations = load.key_space;
  if (!reading.has("streams")) load.streams = std::min(load.streams, load.clients);
  if (load.streams > load.clients) return usage_error("--streams must not exceed --clients");
  if (!load.run_out) return {};
  if (load.operations < load.key_space)
    return usage_error("--operations must be at least --leases, because --run-out first renews every lease");
  if (!reading.has("ttl")) load.ttl_seconds = 60;
  load.with_keys = true;  // a watcher on the keys reports when the leases expire
  return {};
}

// Validates combinations of flags.
base::Result<BenchOptions> finish(OptionsReading reading) {
  BenchOptions& out = reading.out;
  if (!reading.has_kind) return usage_error("name a load: " + kind_list());
  if (out.targets.empty()) return usage_error("name a server with --endpoint HOST:PORT or --spawn PROGRAM");
  if (out.tls.own.certificate_file.empty() != out.tls.own.key_file.empty()) return usage_error("--cert and --key must be given together");
  for (const auto& [target, text] : reading.endpoints) out.targets[target].address = *parse_address(text, has_tls_files(out.tls));
  const std::optional<User> user = parse_user(reading.user, reading.password);
  if (!user) return usage_error(std::string(kIncompleteUser));
  out.user = *user;
  const bool is_any_started = std::ranges::any_of(out.targets, [](const TargetOptions& target) { return !target.program.empty(); });
  if (out.is_secure && !is_any_started)
    return usage_error("--tls requires --spawn; for a running server, use --endpoint https://HOST:PORT");
  if (out.is_secure) out.tls.verifies_dialled = false;  // spawned servers have self-signed certificates
  if (out.targets.size() > 2) return usage_error("at most two servers can be compared");
  for (std::size_t i = 0; i < 2; ++i) {
    if (reading.pids[i] == 0) continue;
    if (i >= out.targets.size()) return usage_error("--pid2 requires a second --endpoint");
    if (!out.targets[i].program.empty()) return usage_error("--pid and --pid2 apply only to --endpoint, not to --spawn or --against");
    out.targets[i].pid = reading.pids[i];
  }
  for (const Option* const option : reading.given) {
    if (option->loads.empty() || option->loads.find(to_text(out.load.kind)) != std::string_view::npos) continue;
    return usage_error("--" + std::string(option->flag.name) + " applies only to " + std::string(option->loads));
  }
  if (out.load.seconds > 0 && reading.has("operations")) return usage_error("--operations cannot be combined with --seconds");
  if (out.load.kind == LoadKind::watch) {
    if (const base::Status fits = check_watch(out); !fits) return base::fail(fits.error());
  } else if (out.load.kind == LoadKind::lease) {
    if (const base::Status fits = finish_lease(reading); !fits) return base::fail(fits.error());
  }
  if (out.load.kind != LoadKind::watch && out.load.connections > out.load.clients)
    return usage_error("--connections must not exceed --clients");
  if (out.load.kubernetes && reading.has("key-bytes")) return usage_error("--key-bytes cannot be combined with --kubernetes");
  if (out.load.kubernetes) out.load.key_bytes = 48;  // for the report
  if (std::to_string(out.load.key_space - 1).size() > out.load.key_bytes) {
    return usage_error("--key-bytes is too small for this many keys, which are decimal numbers");
  }
  const bool is_of_memory = out.load.kind == LoadKind::footprint || out.load.idle;
  const bool is_any_running = std::ranges::any_of(out.targets, [](const TargetOptions& target) { return target.program.empty(); });
  if (is_of_memory && is_any_running) return usage_error("measuring memory needs a fresh server; use --spawn PROGRAM, not --endpoint");
  const bool is_once = out.targets.size() == 1 || is_of_memory || out.load.run_out;
  if (!reading.has("pairs")) out.pairs = is_once ? 1 : 5;
  return std::move(out);
}

}  // namespace

std::string_view to_text(LoadKind kind) {
  switch (kind) {
    case LoadKind::put: return "put";
    case LoadKind::range: return "range";
    case LoadKind::txn: return "txn";
    case LoadKind::mixed: return "mixed";
    case LoadKind::watch: return "watch";
    case LoadKind::lease: return "lease";
    case LoadKind::footprint: return "footprint";
  }
  return "?";
}

unsigned connection_count(const LoadOptions& load) {
  return load.connections != 0 ? load.connections : ((load.kind == LoadKind::watch ? load.streams : load.clients) + 9) / 10;
}

std::vector<runs::Flag> bench_flags() {
  std::vector<runs::Flag> flags;
  for (const Option& option : kOptions) flags.push_back(option.flag);
  return flags;
}

base::Result<BenchOptions> parse_bench_options(const runs::Flags& flags) {
  OptionsReading reading;
  for (const std::string& word : flags.words()) {
    const std::optional<LoadKind> kind = parse_kind(word);
    if (!kind) return usage_error("`" + word + "` is not a load; use " + kind_list());
    if (reading.has_kind) return usage_error("unexpected second load `" + word + "`");
    reading.out.load.kind = *kind;
    reading.has_kind = true;
  }
  for (const runs::Flags::Value& value : flags.values()) {
    const Option* const option =
        std::find_if(std::begin(kOptions), std::end(kOptions), [&](const Option& o) { return o.flag.name == value.name; });
    if (option == std::end(kOptions) || (value.is_given && !flags.has(value.name))) continue;  // --help, or a switch that is off
    if (value.is_given) reading.given.push_back(option);
    if (const std::string expected = option->take(reading, value.text); !expected.empty()) return runs::bad_value(value, expected);
  }
  return finish(std::move(reading));
}

}  // namespace lockstep
