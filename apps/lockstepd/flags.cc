#include "apps/lockstepd/flags.h"

#include <algorithm>

#include "apps/lockstepd/feature_gates.h"
#include "apps/lockstepd/urls.h"
#include "apps/lockstepd/values.h"
#include "core/base/assert.h"

namespace lockstepd {
namespace {

constexpr Flag kFlags[] = {
    // The member.
    {"name", Kind::text, Support::used, "default", "name of this member"},
    {"data-dir", Kind::text, Support::used, "", "directory of its data; default: <name>.etcd"},
    {"heartbeat-interval", Kind::count, Support::used, "100", "milliseconds between a leader's heartbeats"},
    {"election-timeout", Kind::count, Support::used, "1000", "milliseconds without a leader before an election"},
    {"max-request-bytes", Kind::count, Support::used, "1572864", "largest request that is taken into the log"},
    {"max-concurrent-streams", Kind::count32, Support::used, "4294967295", "HTTP/2 streams of one connection; 0: no bound"},
    {"grpc-keepalive-min-time", Kind::duration, Support::used, "5s", "clients that ping more often are disconnected"},
    {"grpc-keepalive-interval", Kind::duration, Support::used, "2h", "idle time after which a client is pinged"},
    {"grpc-keepalive-timeout", Kind::duration, Support::used, "20s", "time that a pinged client has to answer"},
    {"listen-peer-urls", Kind::urls, Support::used, "http://localhost:2380", "where members reach this one"},
    {"listen-client-urls", Kind::urls, Support::used, "http://localhost:2379", "where clients reach this one"},
    {"wal-dir", Kind::text, Support::used, "", "directory of the log, on a disk of its own; default: in data-dir"},
    {"snapshot-count", Kind::count, Support::accepted, "10000", "entries between snapshots; here the store decides by itself"},
    {"snapshot-catchup-entries", Kind::count, Support::accepted, "5000", "entries kept for slow followers"},
    {"max-snapshots", Kind::count, Support::accepted, "5", "snapshot files kept"},
    {"v2-deprecation", Kind::v2_stage, Support::accepted, "write-only", "how far etcd has given up its v2 store"},
    {"max-wals", Kind::count, Support::accepted, "5", "log files kept"},
    {"initial-election-tick-advance", Kind::boolean, Support::used, "true", "shortens the first election"},
    {"pre-vote", Kind::boolean, Support::accepted, "true", "ask before an election; here always"},
    {"quota-backend-bytes", Kind::number, Support::used, "0", "size at which the store takes no more data; 0: 2 GiB, negative: unlimited"},
    {"backend-bbolt-freelist-type", Kind::text, Support::accepted, "map", "tunes etcd's store"},
    {"backend-batch-interval", Kind::duration, Support::accepted, "0s", "tunes etcd's store"},
    {"backend-batch-limit", Kind::number, Support::accepted, "0", "tunes etcd's store"},
    {"bootstrap-defrag-threshold-megabytes", Kind::count, Support::accepted, "0", "here free pages return bit by bit"},
    {"memory-mlock", Kind::boolean, Support::used, "false", "keep the member's memory out of the swap space"},
    {"memory-limit", Kind::count, Support::used, "0", "memory for the member, in bytes; not a flag of etcd; 0: three quarters of what there is"},
    {"max-txn-ops", Kind::count, Support::used, "128", "operations of one transaction"},
    {"socket-reuse-port", Kind::boolean, Support::used, "false", "let other processes listen on the same ports"},
    {"socket-reuse-address", Kind::boolean, Support::accepted, "false", "bind while old connections linger; here always"},
    {"raft-read-timeout", Kind::duration, Support::accepted, "5s", "limit of peer connections"},
    {"raft-write-timeout", Kind::duration, Support::accepted, "5s", "limit of peer connections"},
    {"listen-client-http-urls", Kind::urls, Support::used, "", "where clients reach pages and the API in JSON; listen-client-urls are for gRPC alone then"},
    {"listen-metrics-urls", Kind::urls, Support::used, "", "further places for /metrics, /health, /livez and /readyz"},
    // The cluster.
    {"initial-advertise-peer-urls", Kind::urls, Support::used, "http://localhost:2380", "peer URLs told to the cluster"},
    {"advertise-client-urls", Kind::urls, Support::used, "http://localhost:2379", "client URLs told to the cluster"},
    {"initial-cluster", Kind::text, Support::used, "", "name=url,...; default: <name>=<initial-advertise-peer-urls>"},
    {"initial-cluster-token", Kind::text, Support::used, "etcd-cluster", "part of the ids of a new cluster"},
    {"initial-cluster-state", Kind::state, Support::used, "new", "new, or existing to join a cluster"},
    {"force-new-cluster", Kind::boolean, Support::used, "false", "restart as a cluster of one, for good"},
    {"unsafe-no-fsync", Kind::boolean, Support::used, "false", "acknowledge what is not durable: a crash of the machine loses or breaks the data"},
    {"strict-reconfig-check", Kind::boolean, Support::used, "true", "refuse risky membership changes"},
    {"max-learners", Kind::number, Support::used, "1", "learners of a cluster"},
    {"discovery-srv", Kind::text, Support::used, "", "domain whose DNS records (SRV) name the members of a new cluster"},
    {"discovery-srv-name", Kind::text, Support::used, "", "what the names of these services end in: _etcd-server-NAME"},
    {"discovery-endpoints", Kind::text, Support::used, "", "another cluster, whose keys say who is in this one"},
    {"discovery-token", Kind::text, Support::used, "", "names this cluster there"},
    {"discovery-dial-timeout", Kind::duration, Support::used, "2s", "for a connection to it"},
    {"discovery-request-timeout", Kind::duration, Support::used, "5s", "for an answer"},
    {"discovery-keepalive-time", Kind::duration, Support::used, "2s", "silence after which it is asked whether it is there"},
    {"discovery-keepalive-timeout", Kind::duration, Support::used, "6s", "time that it has to answer then"},
    {"discovery-insecure-transport", Kind::boolean, Support::used, "true", "false: TLS, also without one of the next three"},
    {"discovery-insecure-skip-tls-verify", Kind::boolean, Support::used, "false", "takes any certificate from it"},
    {"discovery-cert", Kind::text, Support::used, "", "certificate shown to it, PEM; with discovery-key"},
    {"discovery-key", Kind::text, Support::used, "", "its key"},
    {"discovery-cacert", Kind::text, Support::used, "", "authorities of its certificate, PEM"},
    {"discovery-user", Kind::text, Support::used, "", "who logs in there; with discovery-password"},
    {"discovery-password", Kind::text, Support::used, "", "the password"},
    {"discovery-fallback", Kind::text, Support::used, "exit", "what follows when discovery fails: exit, the only value"},
    // Security.
    {"cert-file", Kind::text, Support::used, "", "certificate shown to clients, PEM; with key-file"},
    {"key-file", Kind::text, Support::used, "", "its key"},
    {"client-cert-file", Kind::text, Support::used, "", "certificate shown where this member dials a client port; default: cert-file"},
    {"client-key-file", Kind::text, Support::used, "", "its key"},
    {"client-cert-auth", Kind::boolean, Support::used, "false", "clients have to show a certificate"},
    {"trusted-ca-file", Kind::text, Support::used, "", "authorities of their certificates, PEM; given, they have to show one"},
    {"client-crl-file", Kind::text, Support::used, "", "list of revoked certificates, DER"},
    {"client-cert-allowed-hostname", Kind::text, Support::used, "", "names, one of which a client's certificate has to be valid for"},
    {"client-cert-allowed-cn", Kind::text, Support::used, "", "common names, one of which it has to have; in etcd only a key of its file"},
    {"auto-tls", Kind::boolean, Support::used, "false", "show clients a certificate that the member signs itself"},
    {"peer-auto-tls", Kind::boolean, Support::used, "false", "likewise between members, who trust any then"},
    {"self-signed-cert-validity", Kind::count, Support::used, "1", "years that these are valid"},
    {"peer-cert-file", Kind::text, Support::used, "", "certificate shown to members, PEM; with peer-key-file"},
    {"peer-key-file", Kind::text, Support::used, "", "its key"},
    {"peer-client-cert-file", Kind::text, Support::used, "", "certificate shown to members that this one dials; default: peer-cert-file"},
    {"peer-client-key-file", Kind::text, Support::used, "", "its key"},
    {"peer-client-cert-auth", Kind::boolean, Support::used, "false", "members have to show a certificate"},
    {"peer-trusted-ca-file", Kind::text, Support::used, "", "authorities of members' certificates, PEM; given, they have to show one"},
    {"peer-crl-file", Kind::text, Support::used, "", "list of revoked certificates of members, DER"},
    {"peer-cert-allowed-cn", Kind::text, Support::used, "", "common names, one of which a member's certificate has to have"},
    {"peer-cert-allowed-hostname", Kind::text, Support::used, "", "names, one of which it has to be valid for"},
    {"peer-skip-client-san-verification", Kind::boolean, Support::used, "false", "members may call from addresses that their certificate does not name"},
    {"cipher-suites", Kind::text, Support::used, "", "suites of TLS 1.2 that are allowed, by their standard names"},
    {"tls-min-version", Kind::text, Support::used, "TLS1.2", "TLS1.2 or TLS1.3"},
    {"tls-max-version", Kind::text, Support::used, "", "likewise; default: the newest"},
    {"cors", Kind::origins, Support::used, "*", "URLs of the pages that may ask by a browser"},
    {"host-whitelist", Kind::text, Support::used, "*", "host names by which plain HTTP may ask for this member"},
    {"auth-token", Kind::text, Support::used, "simple", "simple, jwt,sign-method=...,priv-key=...,pub-key=...,ttl=..., or nothing for no tokens"},
    {"bcrypt-cost", Kind::count, Support::used, "10", "cost of password hashes, 4 to 31; each step doubles their time"},
    {"auth-token-ttl", Kind::count, Support::used, "300", "seconds that a simple token lives without being used"},
    // Upkeep.
    {"auto-compaction-mode", Kind::text, Support::used, "periodic", "periodic or revision: what auto-compaction-retention counts"},
    {"auto-compaction-retention", Kind::retention, Support::used, "0", "history that the leader keeps when it compacts by itself: 90m, hours, or revisions; 0: never"},
    {"compaction-batch-limit", Kind::number, Support::used, "0", "versions that a slice of compaction drops, at most 10000; 0: 1000"},
    {"compaction-sleep-interval", Kind::duration, Support::used, "0s", "time between slices of compaction; 0: 10ms"},
    {"corrupt-check-time", Kind::duration, Support::used, "0s", "time between comparisons of all that members store; 0: none"},
    {"compact-hash-check-time", Kind::duration, Support::used, "1m0s", "time between comparisons of compactions, with the feature gate CompactHashCheck"},
    {"watch-progress-notify-interval", Kind::duration, Support::used, "0s", "time between notices to idle watchers that want them; 0: 10m, at least 100ms"},
    {"downgrade-check-time", Kind::duration, Support::used, "5s", "time between looks whether a downgrade is over; 0: none"},
    // Insight.
    {"log-level", Kind::level, Support::used, "info", "debug, info, warn, error, panic or fatal"},
    {"logger", Kind::text, Support::used, "zap", "etcd's logger, the only value"},
    {"log-format", Kind::text, Support::used, "json", "json or console"},
    {"log-outputs", Kind::text, Support::used, "default", "default, stderr, stdout, systemd/journal and paths of files, separated by commas"},
    {"enable-log-rotation", Kind::boolean, Support::used, "false", "put the log file aside when it is large"},
    {"log-rotation-config-json", Kind::text, Support::used,
     R"({"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false})",
     "megabytes of the file; days and number of those put aside, 0: no limit; times in their names; whether gzip packs them"},
    {"warning-apply-duration", Kind::duration, Support::used, "100ms", "reads and writes that take longer are logged"},
    {"warning-unary-request-duration", Kind::duration, Support::used, "300ms", "calls of any kind that take longer are logged"},
    {"enable-grpc-gateway", Kind::boolean, Support::used, "true", "the API in JSON over HTTP, below /v3/"},
    {"enable-pprof", Kind::boolean, Support::used, "false", "CPU profiles at /debug/pprof/, which anybody may take"},
    {"metrics", Kind::text, Support::used, "basic", "extensive: /metrics has the durations of calls, too"},
    {"enable-distributed-tracing", Kind::boolean, Support::used, "false", "send traces of calls to a collector, by OpenTelemetry's protocol"},
    {"distributed-tracing-address", Kind::text, Support::used, "localhost:4317", "where it listens, without TLS"},
    {"distributed-tracing-service-name", Kind::text, Support::used, "etcd", "what it shall call the cluster"},
    {"distributed-tracing-instance-id", Kind::text, Support::used, "", "and this member"},
    {"distributed-tracing-sampling-rate", Kind::number, Support::used, "0", "how many of a million calls are traced, besides those whose clients ask for it"},
    {"feature-gates", Kind::gates, Support::used, "", "Name=true,..."},
    {"config-file", Kind::text, Support::used, "", "all settings from one file, YAML or JSON; no other flag counts then"},
    {"flight-recorder-bytes", Kind::count, Support::used, "0", "record up to so many bytes of input, for `lockstep replay`; not a flag of etcd; 0: off"},
    {"flight-recorder-dir", Kind::text, Support::used, "", "where recordings go; not a flag of etcd; empty: flight/ in the data directory"},
    {"check", Kind::boolean, Support::used, "false", "read everything, say what the member would do, and exit; not a flag of etcd"},
    {"version", Kind::boolean, Support::used, "false", "print the version and exit"},
    {"help", Kind::boolean, Support::used, "false", "print this and exit"},
    // What etcd itself takes and ignores.
    {"cluster-active-size", Kind::boolean, Support::obsolete, "", ""},
    {"cluster-remove-delay", Kind::boolean, Support::obsolete, "", ""},
    {"cluster-sync-interval", Kind::boolean, Support::obsolete, "", ""},
    {"config", Kind::boolean, Support::obsolete, "", ""},
    {"force", Kind::boolean, Support::obsolete, "", ""},
    {"max-result-buffer", Kind::boolean, Support::obsolete, "", ""},
    {"max-retry-attempts", Kind::boolean, Support::obsolete, "", ""},
    {"peer-heartbeat-interval", Kind::boolean, Support::obsolete, "", ""},
    {"peer-election-timeout", Kind::boolean, Support::obsolete, "", ""},
    {"retry-interval", Kind::boolean, Support::obsolete, "", ""},
    {"snapshot", Kind::boolean, Support::obsolete, "", ""},
    {"v", Kind::boolean, Support::obsolete, "", ""},
    {"vv", Kind::boolean, Support::obsolete, "", ""},
};

constexpr std::string_view kNoCount = "parse error, it is a whole number between 0 and ";

std::string fault_in_v2_stages(std::string_view value) {
  for (std::size_t begin = 0; begin <= value.size();) {
    const std::size_t end = std::min(value.find(',', begin), value.size());
    const std::string_view one = value.substr(begin, end - begin);
    constexpr std::string_view kStages[] = {"write-only", "write-only-skip-check", "write-only-drop-data", "gone"};
    if (std::find(std::begin(kStages), std::end(kStages), one) == std::end(kStages)) return "invalid value \"" + std::string(one) + "\"";
    begin = end + 1;
  }
  return "";
}

// What is wrong with a value of this kind; empty when nothing is.
std::string fault_in(Kind kind, std::string_view value) {
  switch (kind) {
    case Kind::boolean: return parse_boolean(value) ? "" : "parse error, it is true or false";
    case Kind::count: return parse_count(value) ? "" : std::string(kNoCount) + std::to_string(UINT64_MAX);
    case Kind::count32: return parse_count(value).value_or(UINT64_MAX) <= UINT32_MAX ? "" : std::string(kNoCount) + std::to_string(UINT32_MAX);
    case Kind::number: return parse_number(value) ? "" : "parse error, it is a whole number";
    case Kind::duration: return parse_duration(value) ? "" : "parse error, a duration looks like 100ms or 1h30m";
    case Kind::text:
    case Kind::retention: return "";
    case Kind::urls: {
      if (value.empty()) return "";  // none
      const base::Result<std::vector<base::Url>> urls = read_urls(value);
      return urls ? "" : urls.error().detail;
    }
    case Kind::origins: return value == "*" ? "" : fault_in(Kind::urls, value);
    case Kind::state: return value == "new" || value == "existing" ? "" : "it is new or existing";
    case Kind::level: return parse_level(value) ? "" : "it is debug, info, warn, error, panic or fatal";
    case Kind::gates: return fault_in_gates(value);
    case Kind::v2_stage: return fault_in_v2_stages(value);
  }
  ASSERT(false);
}

// In any unit.
bool is_nothing(std::string_view retention) { return parse_number(retention) == 0 || parse_duration(retention) == base::Duration(0); }

bool is_same_value(Kind kind, std::string_view left, std::string_view right) {
  switch (kind) {
    case Kind::boolean: return parse_boolean(left) == parse_boolean(right);
    case Kind::count:
    case Kind::count32: return parse_count(left) == parse_count(right);
    case Kind::number: return parse_number(left) == parse_number(right);
    case Kind::duration: return parse_duration(left) == parse_duration(right);
    case Kind::level: return parse_level(left) == parse_level(right);
    case Kind::retention: return left == right || (is_nothing(left) && is_nothing(right));
    case Kind::text:
    case Kind::urls:
    case Kind::origins:
    case Kind::state:
    case Kind::gates:
    case Kind::v2_stage: return left == right;
  }
  ASSERT(false);
}

std::string name_at(const Flag& flag, Origin origin) { return origin == Origin::environment ? variable_of(flag) : std::string(flag.name); }

}  // namespace

std::span<const Flag> all_flags() { return kFlags; }

const Flag* find_flag(std::string_view name) {
  const auto* const found = std::find_if(std::begin(kFlags), std::end(kFlags), [name](const Flag& flag) { return flag.name == name; });
  return found == std::end(kFlags) ? nullptr : found;
}

std::string variable_of(const Flag& flag) {
  std::string variable = "ETCD_";
  for (const char c : flag.name) {
    variable += c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return variable;
}

bool is_default(const Flag& flag, std::string_view value) { return is_same_value(flag.kind, value, flag.fallback); }

std::string add_value(const Flag& flag, std::string earlier, std::string value) {
  if (flag.kind == Kind::urls && value.empty()) return earlier;
  if (flag.kind == Kind::gates || flag.kind == Kind::v2_stage) return std::move(earlier) + "," + value;
  return value;
}

Parsed<std::string> check_value(const Flag& flag, std::string value, Origin origin) {
  const bool is_flag = origin == Origin::command_line;
  if (flag.support == Support::obsolete) return value;
  // The items of most lists are compared with each other.
  const std::ptrdiff_t items_max = flag.name.find("-allowed-") == std::string_view::npos ? 1000 : 100'000;
  const bool has_nul = value.find('\0') != std::string::npos;  // system calls would take it for the end
  if (has_nul || std::count(value.begin(), value.end(), ',') >= items_max) {
    const std::string fault = has_nul ? "it contains a NUL character" : "it has more than " + std::to_string(items_max) + " items";
    return refuse(is_flag ? ExitCode::bad_syntax : ExitCode::failed, "invalid value for " + name_at(flag, origin) + ": " + fault);
  }
  if (const std::string fault = fault_in(flag.kind, value); !fault.empty()) {
    const std::string where = is_flag ? "flag -" + std::string(flag.name) : name_at(flag, origin);
    return refuse(is_flag ? ExitCode::bad_syntax : ExitCode::failed, "invalid value \"" + value + "\" for " + where + ": " + fault);
  }
  if (flag.support == Support::refused && !value.empty() && !is_default(flag, value)) {
    const std::string where = is_flag ? "--" + std::string(flag.name) : name_at(flag, origin);
    return refuse(ExitCode::failed, where + " is not supported yet (" + std::string(flag.help) + "): leave it out");
  }
  return value;
}

}  // namespace lockstepd
