#include "apps/lockstep/bench/options.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

#include "apps/lockstep/bench/watch_tracker.h"
#include "io/address.h"

namespace lockstep {

namespace {

tl::unexpected<base::Error> refuse_bench(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

// [least, most]
std::optional<std::uint64_t> whole_number(std::string_view text, std::uint64_t least, std::uint64_t most) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (text.empty() || error != std::errc() || end != text.data() + text.size() || value < least || value > most) return std::nullopt;
  return value;
}

std::optional<double> positive_number(std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool is_good = !text.empty() && error == std::errc() && end == text.data() + text.size() && std::isfinite(value) && value > 0;
  return is_good ? std::optional(value) : std::nullopt;
}

struct Option;

// What has been read so far, and what cannot be decided before the end.
struct OptionsReading {
  BenchOptions out;
  int pids[2] = {0, 0};
  std::string_view user, password;
  std::vector<std::pair<std::size_t, std::string_view>> endpoints;  // the index of a target, and its text
  bool has_kind = false;
  std::vector<const Option*> given;

  bool has(std::string_view name) const;
};

// False: the value is not what this option takes.
using Take = bool (*)(OptionsReading& reading, std::string_view value);

template <auto Member>
bool take_number(OptionsReading& reading, std::string_view value, std::uint64_t least, std::uint64_t most) {
  const std::optional<std::uint64_t> number = whole_number(value, least, most);
  if (!number) return false;
  auto& field = reading.out.load.*Member;
  field = static_cast<std::remove_reference_t<decltype(field)>>(*number);
  return true;
}

bool take_pid(OptionsReading& reading, std::size_t which, std::string_view value) {
  const std::optional<std::uint64_t> pid = whole_number(value, 1, INT32_MAX);
  if (pid) reading.pids[which] = static_cast<int>(*pid);
  return pid.has_value();
}

bool take_program(OptionsReading& reading, std::string_view value) {
  reading.out.targets.push_back({{}, std::string(value), 0});
  return !value.empty();
}

constexpr std::uint64_t kBytesMax = 1U << 20U;  // what a request may hold is a little more

struct Option {
  std::string_view name;
  std::string_view value;  // what it takes, in words; empty for a switch
  Take take;
  std::string_view help;
  std::string_view loads = {};  // that it belongs to; empty: to most
};

constexpr Option kOptions[] = {
    {"endpoint", "HOST:PORT", [](OptionsReading& r, std::string_view v) {
       const std::optional<io::Address> address = parse_address(v);
       r.endpoints.emplace_back(r.out.targets.size(), v);
       if (address) r.out.targets.push_back({*address, {}, 0});
       return address.has_value();
     }, "a server that runs; given twice, the second is the one to compare with"},
    {"pid", "PID", [](OptionsReading& r, std::string_view v) { return take_pid(r, 0, v); },
     "its process on this machine, for its CPU; --pid2 is the second server's"},
    {"pid2", "PID", [](OptionsReading& r, std::string_view v) { return take_pid(r, 1, v); }, ""},
    {"spawn", "PROGRAM", take_program, "start this server (lockstepd or etcd) with fresh data, and stop it afterwards"},
    {"against", "PROGRAM", take_program, "and this one to compare with"},
    {"cacert", "FILE", [](OptionsReading& r, std::string_view v) { return !(r.out.tls.trusted_ca_file = v).empty(); },
     "CA bundle (PEM) for the servers' certificates; default: the system's. Turns TLS on, except for http://"},
    {"cert", "FILE", [](OptionsReading& r, std::string_view v) { return !(r.out.tls.own.certificate_file = v).empty(); }, "certificate to show them"},
    {"key", "FILE", [](OptionsReading& r, std::string_view v) { return !(r.out.tls.own.key_file = v).empty(); }, "its key"},
    {"user", "NAME[:PASSWORD]", [](OptionsReading& r, std::string_view v) { return !(r.user = v).empty(); }, "as whom the clients log in"},
    {"password", "PASSWORD", [](OptionsReading& r, std::string_view v) { return !(r.password = v).empty(); }, "if it does not stand there"},
    {"tls", "", [](OptionsReading& r, std::string_view) { return r.out.is_secure = true; }, "servers that are started here speak TLS"},
    {"pairs", "N", [](OptionsReading& r, std::string_view v) {
       const auto number = whole_number(v, 1, 1000);
       if (number) r.out.pairs = static_cast<unsigned>(*number);
       return number.has_value();
     }, "how often each server is measured, in turn; 5 when there are two, else 1"},
    {"clients", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::clients>(r, v, 1, 100000); },
     "operations in flight; 1, with leases 100"},
    {"connections", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::connections>(r, v, 1, 10000); },
     "that the clients share; one for every ten clients, or streams of watchers"},
    {"operations", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::operations>(r, v, 1, 1000000000000); },
     "of each run; 10000, or a renewal for every lease"},
    {"seconds", "S", [](OptionsReading& r, std::string_view v) {
       const auto number = positive_number(v);
       r.out.load.seconds = number.value_or(0);
       return number.has_value();
     }, "the length of each run instead"},
    {"rate", "N", [](OptionsReading& r, std::string_view v) {
       const auto number = positive_number(v);
       r.out.load.rate = number.value_or(0);
       return number.has_value() && *number <= 1e7;
     }, "operations per second by plan; latency counts from the planned start"},
    {"key-bytes", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::key_bytes>(r, v, 1, kBytesMax); }, "8"},
    {"value-bytes", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::value_bytes>(r, v, 0, kBytesMax); }, "256"},
    {"key-space", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::key_space>(r, v, 1, 1000000000); },
     "how many different keys; 10000"},
    {"sequential", "", [](OptionsReading& r, std::string_view) { return r.out.load.sequential = true; },
     "one key after the other instead of at random"},
    {"serializable", "", [](OptionsReading& r, std::string_view) { return r.out.load.serializable = true; },
     "ranges read the server as it is; otherwise they are linearizable"},
    {"reads", "PERCENT", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::read_percent>(r, v, 0, 100); },
     "of mixed: how many operations are ranges; 80"},
    {"watchers", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::watchers>(r, v, 1, 10000000); },
     "how many watch the prefix that is written; 100", "watch"},
    {"streams", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::streams>(r, v, 1, 100000); },
     "that the watchers, or the renewals, share; 10", "watch and lease"},
    {"until-told", "", [](OptionsReading& r, std::string_view) { return r.out.load.until_told = true; },
     "a client puts again when every watcher has been told", "watch"},
    {"slow-streams", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::slow_streams>(r, v, 1, 100000); },
     "and so many more streams that read nothing while puts go on", "watch"},
    {"behind", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::behind>(r, v, 1, 100000000); },
     "and one more watcher that begins N puts ago", "watch"},
    {"idle", "", [](OptionsReading& r, std::string_view) { return r.out.load.idle = true; },
     "memory of the watchers, or of the leases, while nothing happens", "watch and lease"},
    {"leases", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::key_space>(r, v, 1, 100000000); },
     "how many; 100000", "lease"},
    {"keys", "", [](OptionsReading& r, std::string_view) { return r.out.load.with_keys = true; }, "each has a key", "lease"},
    {"ttl", "S", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::ttl_seconds>(r, v, 1, 9000000000); },
     "how long each stands without a renewal; 3600, with --run-out 60", "lease"},
    {"run-out", "", [](OptionsReading& r, std::string_view) { return r.out.load.run_out = true; },
     "nobody renews them any more: how long until all are gone?", "lease"},
    {"seed", "N", [](OptionsReading& r, std::string_view v) { return take_number<&LoadOptions::seed>(r, v, 0, UINT64_MAX); },
     "of keys and values; 1"},
    {"fill", "", [](OptionsReading& r, std::string_view) { return r.out.fill = true; },
     "write every key before the first run; always done for a started server that is read"},
    {"json", "", [](OptionsReading& r, std::string_view) { return r.out.json = true; }, "for machines"},
};

constexpr LoadKind kKinds[] = {LoadKind::put, LoadKind::range, LoadKind::txn, LoadKind::mixed, LoadKind::watch, LoadKind::lease, LoadKind::footprint};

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
  return std::any_of(given.begin(), given.end(), [&](const Option* option) { return option->name == name; });
}

base::Status check_watch(const BenchOptions& options) {
  const LoadOptions& load = options.load;
  if (load.seconds > 0) return refuse_bench("watch counts its puts: --operations, not --seconds");
  if (load.streams > load.watchers) return refuse_bench("more streams than watchers would be empty");
  if (load.connections > load.streams) return refuse_bench("more connections than streams would carry nothing");
  if (load.value_bytes < kPutNumberBytes) return refuse_bench("values of watch begin with the number of their put, so --value-bytes is 16 at least");
  if (load.idle && (load.slow_streams > 0 || load.behind > 0)) return refuse_bench("idle watchers are neither slow nor late");
  return {};
}

// Everything that depends on the load being this one has its default here.
base::Status finish_lease(OptionsReading& reading) {
  LoadOptions& load = reading.out.load;
  if (load.seconds > 0) return refuse_bench("lease counts its renewals: --operations, not --seconds");
  if (load.idle && load.run_out) return refuse_bench("idle leases do not run out");
  if (reading.has("key-space")) return refuse_bench("there are as many keys as leases: --leases");
  if (!reading.has("leases")) load.key_space = 100000;
  if (!reading.has("clients")) load.clients = 100;
  if (!reading.has("operations")) load.operations = load.key_space;
  if (!reading.has("streams")) load.streams = std::min(load.streams, load.clients);
  if (load.streams > load.clients) return refuse_bench("more streams than clients would carry nothing");
  if (!load.run_out) return {};
  if (load.operations < load.key_space) return refuse_bench("leases that run out are renewed first, each of them: --operations is --leases at least");
  if (!reading.has("ttl")) load.ttl_seconds = 60;
  load.with_keys = true;  // a watcher of the keys says when they go
  return {};
}

// What no option can judge by itself.
base::Result<BenchOptions> finish(OptionsReading reading) {
  BenchOptions& out = reading.out;
  if (!reading.has_kind) return refuse_bench("what to send is missing: " + kind_list());
  if (out.targets.empty()) return refuse_bench("a server is missing: --endpoint HOST:PORT, or --spawn PROGRAM");
  if (out.tls.own.certificate_file.empty() != out.tls.own.key_file.empty()) return refuse_bench("--cert and --key go together");
  for (const auto& [target, text] : reading.endpoints) out.targets[target].address = *parse_address(text, has_tls_files(out.tls));
  const std::optional<User> user = parse_user(reading.user, reading.password);
  if (!user) return refuse_bench(std::string(kUserIsNotWhole));
  out.user = *user;
  const bool is_any_started = std::any_of(out.targets.begin(), out.targets.end(), [](const TargetOptions& target) { return !target.program.empty(); });
  if (out.is_secure && !is_any_started) return refuse_bench("--tls is for servers that are started here; name one that runs as https://HOST:PORT");
  if (out.is_secure) out.tls.verifies_dialled = false;  // their certificates are made for the occasion
  if (out.targets.size() > 2) return refuse_bench("at most two servers can be compared");
  for (std::size_t i = 0; i < 2; ++i) {
    if (reading.pids[i] == 0) continue;
    if (i >= out.targets.size()) return refuse_bench("--pid2 belongs to a second --endpoint");
    if (!out.targets[i].program.empty()) return refuse_bench("the process of a server that is started here is known; leave out its pid");
    out.targets[i].pid = reading.pids[i];
  }
  for (const Option* const option : reading.given) {
    if (option->loads.empty() || option->loads.find(to_text(out.load.kind)) != std::string_view::npos) continue;
    return refuse_bench("--" + std::string(option->name) + " belongs to " + std::string(option->loads));
  }
  if (out.load.seconds > 0 && reading.has("operations")) return refuse_bench("--operations and --seconds exclude each other");
  if (out.load.kind == LoadKind::watch) {
    if (const base::Status fits = check_watch(out); !fits) return base::fail(fits.error());
  } else if (out.load.kind == LoadKind::lease) {
    if (const base::Status fits = finish_lease(reading); !fits) return base::fail(fits.error());
  }
  if (out.load.kind != LoadKind::watch && out.load.connections > out.load.clients) return refuse_bench("more connections than clients would stand idle");
  if (std::to_string(out.load.key_space - 1).size() > out.load.key_bytes) {
    return refuse_bench("so many different keys do not fit into --key-bytes; keys are decimal numbers");
  }
  const bool is_of_memory = out.load.kind == LoadKind::footprint || out.load.idle;
  const bool is_any_running = std::any_of(out.targets.begin(), out.targets.end(), [](const TargetOptions& target) { return target.program.empty(); });
  if (is_of_memory && is_any_running) return refuse_bench("memory is looked at in servers that start for it: --spawn PROGRAM, not --endpoint");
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

std::optional<io::Address> parse_address(std::string_view text, bool wants_tls) {
  constexpr std::string_view kSecure = "https://";
  constexpr std::string_view kPlain = "http://";
  constexpr std::string_view kSecureSocket = "unixs://";
  constexpr std::string_view kSocket = "unix://";
  if (text.starts_with(kSocket) || text.starts_with(kSecureSocket)) {
    const bool is_secure_socket = text.starts_with(kSecureSocket);
    const std::string path(text.substr(is_secure_socket ? kSecureSocket.size() : kSocket.size()));
    if (path.empty()) return std::nullopt;
    return io::Address{path.find('/') == std::string::npos ? "./" + path : path, 0, is_secure_socket || wants_tls ? io::Security::clients : io::Security::none};
  }
  const bool is_secure = text.starts_with(kSecure) || (wants_tls && !text.starts_with(kPlain));
  text.remove_prefix(text.starts_with(kSecure) ? kSecure.size() : text.starts_with(kPlain) ? kPlain.size() : 0);
  if (text.ends_with('/')) text.remove_suffix(1);
  base::Result<io::Address> address = io::parse_address(text);
  if (address && is_secure) address->security = io::Security::clients;
  if (!address || address->host.empty() || address->port == 0) return std::nullopt;
  return std::move(*address);
}

unsigned connection_count(const LoadOptions& load) {
  return load.connections != 0 ? load.connections : ((load.kind == LoadKind::watch ? load.streams : load.clients) + 9) / 10;
}

std::string bench_usage() {
  std::string text =
      "lockstep bench put|range|txn|mixed OPTIONS   throughput, latency and server CPU of any etcd endpoint\n"
      "lockstep bench watch OPTIONS                 watch fan-out: deliveries, what they cost, and how long they take\n"
      "lockstep bench lease OPTIONS                 leases: granted, renewed, running out, and what one of them costs\n"
      "lockstep bench footprint OPTIONS             memory, disk and restart time with --key-space keys\n"
      "\n"
      "  lockstep bench put --endpoint 127.0.0.1:2379 --clients 100\n"
      "  lockstep bench range --spawn build/apps/lockstepd/lockstepd --against /usr/bin/etcd --clients 100\n"
      "\n";
  for (const Option& option : kOptions) {
    if (option.help.empty()) continue;
    std::string line = "  --" + std::string(option.name) + (option.value.empty() ? "" : " ") + std::string(option.value);
    line.resize(std::max<std::size_t>(line.size() + 1, 24), ' ');
    if (!option.loads.empty()) line.append("of ").append(option.loads).append(": ");
    text += line + std::string(option.help) + "\n";
  }
  return text + "\ndocs/benchmarks.md says what the figures mean.\n";
}

base::Result<BenchOptions> parse_bench_options(const std::vector<std::string>& arguments) {
  OptionsReading reading;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string_view argument = arguments[i];
    if (argument == "--help" || argument == "-h") {
      BenchOptions help;
      help.help = true;
      return help;
    }
    if (!argument.starts_with("--")) {
      const std::optional<LoadKind> kind = parse_kind(argument);
      if (!kind) return refuse_bench("`" + arguments[i] + "` is not a load: " + kind_list());
      if (reading.has_kind) return refuse_bench("one load at a time: `" + arguments[i] + "` is one too many");
      reading.out.load.kind = *kind;
      reading.has_kind = true;
      continue;
    }
    const std::size_t equals = argument.find('=');
    const std::string_view name = argument.substr(2, equals == std::string_view::npos ? equals : equals - 2);
    const Option* const option = std::find_if(std::begin(kOptions), std::end(kOptions), [&](const Option& o) { return o.name == name; });
    if (option == std::end(kOptions)) return refuse_bench("`lockstep bench` takes no --" + std::string(name));
    std::string_view value;
    if (option->value.empty()) {
      if (equals != std::string_view::npos) return refuse_bench("--" + std::string(name) + " takes no value");
    } else if (equals != std::string_view::npos) {
      value = argument.substr(equals + 1);
    } else if (++i < arguments.size()) {
      value = arguments[i];
    } else {
      return refuse_bench("--" + std::string(name) + " takes a value: " + std::string(option->value));
    }
    reading.given.push_back(option);
    if (!option->take(reading, value)) {
      return refuse_bench("`" + std::string(value) + "` cannot be the " + std::string(option->value) + " of --" + std::string(name));
    }
  }
  return finish(std::move(reading));
}

}  // namespace lockstep
