#include "apps/lib/hosting/settings/flags.h"

#include <algorithm>

#include "apps/lib/hosting/settings/program.h"
#include "apps/lib/hosting/settings/urls.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/base/assert.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr Flag kFlags[] = {
    // The member.
    {"name", Kind::text, Support::used, "default", "human-readable name of this member"},
    {"data-dir", Kind::text, Support::used, "", "path of the data directory; default: <name>.<service>"},
    {"heartbeat-interval", Kind::count, Support::used, "100", "time between the leader's heartbeats, in milliseconds"},
    {"election-timeout", Kind::count, Support::used, "1000",
     "time that a follower waits for the leader before it starts an election, in milliseconds"},
    {"max-request-bytes", Kind::count, Support::used, "1572864", "maximum size of a write request, in bytes"},
    {"max-concurrent-streams", Kind::count32, Support::used, "4294967295",
     "maximum number of concurrent HTTP/2 streams per client connection; 0: unlimited"},
    {"grpc-keepalive-min-time", Kind::duration, Support::used, "5s",
     "minimum time between a client's keepalive pings; the server disconnects clients that ping more often"},
    {"grpc-keepalive-interval", Kind::duration, Support::used, "2h",
     "time that a client connection may be idle before the server pings the client"},
    {"grpc-keepalive-timeout", Kind::duration, Support::used, "20s",
     "time that the server waits for the response to a keepalive ping before it closes the connection"},
    {"listen-peer-urls", Kind::urls, Support::used, "http://localhost:2380", "comma-separated URLs to listen on for peer traffic"},
    {"listen-client-urls", Kind::urls, Support::used, "http://localhost:2379", "comma-separated URLs to listen on for client traffic"},
    {"wal-dir", Kind::text, Support::used, "",
     "path of a separate directory for the WAL, such as one on a dedicated disk; default: wal/ in the data directory"},
    {"initial-election-tick-advance", Kind::boolean, Support::used, "true",
     "shorten the first election timeout after a start, so that a leader is elected sooner"},
    {"quota-backend-bytes", Kind::number, Support::used, "0",
     "store size at which the member raises the NOSPACE alarm and rejects writes that grow the store, in bytes; 0: unlimited"},
    {"memory-mlock", Kind::boolean, Support::used, "false",
     "lock the member's memory in RAM so that it is never swapped out; requires an unlimited memlock limit or CAP_IPC_LOCK"},
    {"memory-limit", Kind::size, Support::used, "0",
     "memory that the member may use, in bytes or with a unit (1G, 512MiB); near the limit, client requests wait or are rejected; "
     "at least 64MiB; 0: 75% of the machine's or container's memory"},
    {"socket-reuse-port", Kind::boolean, Support::used, "false",
     "set SO_REUSEPORT on listeners, so that other processes can bind the same ports"},
    {"listen-client-http-urls", Kind::urls, Support::used, "",
     "comma-separated URLs to listen on for HTTP endpoints and the JSON gateway; if set, --listen-client-urls serves only gRPC"},
    {"listen-metrics-urls", Kind::urls, Support::used, "",
     "comma-separated additional URLs to listen on for /metrics, /health, /livez and /readyz"},
    // The cluster.
    {"initial-advertise-peer-urls", Kind::urls, Support::used, "",
     "comma-separated peer URLs that this member advertises to the cluster at its first start; default: --listen-peer-urls"},
    {"advertise-client-urls", Kind::urls, Support::used, "",
     "comma-separated client URLs that this member advertises to the cluster and to clients; default: --listen-client-urls"},
    {"initial-cluster", Kind::text, Support::used, "",
     "all members of the cluster as name=peer-url,..., used only at the first start; default: <name>=<initial-advertise-peer-urls>"},
    {"initial-cluster-token", Kind::text, Support::used, "",
     "string from which a new cluster derives its cluster and member IDs; use a different one for each cluster"},
    {"initial-cluster-state", Kind::state, Support::used, "new",
     "what the member does at its first start: new (create a cluster) or existing (join one)"},
    {"force-new-cluster", Kind::boolean, Support::used, "false",
     "permanently remove all other members and restart as a one-member cluster; for recovery after quorum loss"},
    {"unsafe-no-fsync", Kind::boolean, Support::used, "false",
     "disable fsync; a crash of the machine can then lose acknowledged writes or corrupt the data"},
    {"strict-reconfig-check", Kind::boolean, Support::used, "true", "reject membership changes that could cause quorum loss"},
    {"self-repair", Kind::text, Support::used, "store",
     "what a damaged member repairs by itself: store (its store and old WAL segments), all (also a lost WAL, under a new member ID) or off"},
    {"upgrade-finalization", Kind::text, Support::used, "automatic",
     "when an upgrade becomes irreversible: automatic (once all members run the new build) or manual (at `lockstep upgrade finalize`)"},
    {"max-learners", Kind::number, Support::used, "1", "maximum number of learners (non-voting members) in the cluster"},
    {"discovery-srv", Kind::text, Support::used, "", "DNS domain whose SRV records list the members of a new cluster"},
    {"discovery-srv-name", Kind::text, Support::used, "",
     "suffix of the SRV service name for --discovery-srv, as in _lockstep-server-SUFFIX"},
    {"discovery-endpoints", Kind::text, Support::used, "",
     "comma-separated endpoints of the discovery service, an etcd cluster where the members of a new cluster register"},
    {"discovery-token", Kind::text, Support::used, "",
     "token that identifies the new cluster in the discovery service; required with --discovery-endpoints"},
    {"discovery-dial-timeout", Kind::duration, Support::used, "2s", "timeout for connecting to the discovery service"},
    {"discovery-request-timeout", Kind::duration, Support::used, "5s", "timeout for a request to the discovery service"},
    {"discovery-keepalive-time", Kind::duration, Support::used, "2s",
     "time that the connection to the discovery service may be idle before the member pings the service"},
    {"discovery-keepalive-timeout", Kind::duration, Support::used, "6s",
     "time that the member waits for the discovery service to respond to a keepalive ping"},
    {"discovery-insecure-transport", Kind::boolean, Support::used, "true",
     "use plain text for discovery endpoints that have no scheme, unless another discovery TLS flag is set; false: use TLS for them"},
    {"discovery-insecure-skip-tls-verify", Kind::boolean, Support::used, "false", "do not verify the certificate of the discovery service"},
    {"discovery-cert", Kind::text, Support::used, "",
     "client certificate (PEM) to present to the discovery service; requires --discovery-key"},
    {"discovery-key", Kind::text, Support::used, "", "private key (PEM) for --discovery-cert"},
    {"discovery-cacert", Kind::text, Support::used, "", "CA bundle (PEM) for verifying the certificate of the discovery service"},
    {"discovery-user", Kind::text, Support::used, "", "user name for the discovery service; requires --discovery-password"},
    {"discovery-password", Kind::text, Support::used, "", "password of --discovery-user"},
    // Security.
    {"cert-file", Kind::text, Support::used, "", "server certificate (PEM) to present to clients; requires --key-file"},
    {"key-file", Kind::text, Support::used, "", "private key (PEM) for --cert-file"},
    {"client-cert-auth", Kind::boolean, Support::used, "false",
     "require TLS clients to present a valid certificate; its common name identifies the caller"},
    {"trusted-ca-file", Kind::text, Support::used, "",
     "CA bundle (PEM) for verifying client certificates; if set, TLS clients must present one"},
    {"client-crl-file", Kind::text, Support::used, "", "certificate revocation list (DER or PEM) for client certificates"},
    {"client-cert-allowed-hostname", Kind::text, Support::used, "",
     "comma-separated host names; a client's certificate must be valid for one of them"},
    {"client-cert-allowed-cn", Kind::text, Support::used, "", "comma-separated common names; a client's certificate must have one of them"},
    {"auto-tls", Kind::boolean, Support::used, "false",
     "generate a self-signed certificate for client connections; client certificates are then not verified"},
    {"peer-auto-tls", Kind::boolean, Support::used, "false",
     "generate a self-signed certificate for peer connections; peer certificates are then not verified"},
    {"self-signed-cert-validity", Kind::count, Support::used, "1",
     "validity of the certificates that --auto-tls and --peer-auto-tls generate, in years"},
    {"peer-cert-file", Kind::text, Support::used, "", "certificate (PEM) to present to peers; requires --peer-key-file"},
    {"peer-key-file", Kind::text, Support::used, "", "private key (PEM) for --peer-cert-file"},
    {"peer-client-cert-file", Kind::text, Support::used, "",
     "certificate (PEM) to present on outgoing peer connections; default: --peer-cert-file"},
    {"peer-client-key-file", Kind::text, Support::used, "", "private key (PEM) for --peer-client-cert-file"},
    {"peer-client-cert-auth", Kind::boolean, Support::used, "false", "require peers that connect over TLS to present a valid certificate"},
    {"peer-trusted-ca-file", Kind::text, Support::used, "",
     "CA bundle (PEM) for verifying peer certificates; if set, peers that connect over TLS must present one"},
    {"peer-crl-file", Kind::text, Support::used, "", "certificate revocation list (DER or PEM) for peer certificates"},
    {"peer-cert-allowed-cn", Kind::text, Support::used, "", "comma-separated common names; a peer's certificate must have one of them"},
    {"peer-cert-allowed-hostname", Kind::text, Support::used, "",
     "comma-separated host names; a peer's certificate must be valid for one of them"},
    {"peer-skip-client-san-verification", Kind::boolean, Support::used, "false",
     "accept peer connections from addresses that the peer's certificate does not list as subject alternative names"},
    {"cipher-suites", Kind::text, Support::used, "",
     "comma-separated TLS 1.2 cipher suites to allow for clients and peers, by their IANA names"},
    {"tls-min-version", Kind::text, Support::used, "TLS1.2", "minimum TLS version for clients and peers: TLS1.2 or TLS1.3"},
    {"tls-max-version", Kind::text, Support::used, "", "maximum TLS version for clients and peers: TLS1.2 or TLS1.3; default: TLS1.3"},
    {"cors", Kind::origins, Support::used, "*",
     "comma-separated origins from which browsers may send cross-origin (CORS) requests; *: any"},
    {"host-whitelist", Kind::text, Support::used, "*",
     "comma-separated host names to accept in the Host header of HTTP requests without TLS; *: any"},
    // Insight.
    {"log-level", Kind::level, Support::used, "info", "minimum level of log messages: debug, info, warn, error, panic or fatal"},
    {"log-format", Kind::text, Support::used, "json", "format of log messages: json or console"},
    {"log-outputs", Kind::text, Support::used, "default",
     "comma-separated destinations for log messages: default (stderr), stderr, stdout, systemd/journal or file paths"},
    {"enable-log-rotation", Kind::boolean, Support::used, "false",
     "rotate the log file named in --log-outputs, as configured by --log-rotation-config-json"},
    {"log-rotation-config-json", Kind::text, Support::used,
     R"({"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false})",
     "log rotation settings: maxsize (MiB per file), maxage (days to keep rotated files; 0: unlimited), maxbackups (rotated files to keep; "
     "0: unlimited), localtime (local time in file names), compress (gzip rotated files)"},
    {"warning-apply-duration", Kind::duration, Support::used, "100ms", "log a warning for each read or write that takes longer than this"},
    {"warning-unary-request-duration", Kind::duration, Support::used, "300ms",
     "log a warning for each unary (non-streaming) request that takes longer than this"},
    {"enable-grpc-gateway", Kind::boolean, Support::used, "true",
     "serve the service's methods as JSON over HTTP, at /package.Service/Method"},
    {"enable-pprof", Kind::boolean, Support::used, "false",
     "serve CPU profiles at /debug/pprof/, without authentication; --log-level debug also enables them"},
    {"enable-log-api", Kind::boolean, Support::used, "false",
     "let administrators read the replicated log, which holds every write request; `lockstep archive follow` and a simulator's `drive` "
     "need it"},
    {"metrics", Kind::text, Support::used, "basic",
     "level of detail in /metrics: basic, or extensive to add histograms of gRPC request durations"},
    {"enable-distributed-tracing", Kind::boolean, Support::used, "false", "send request traces to an OpenTelemetry (OTLP) collector"},
    {"distributed-tracing-address", Kind::text, Support::used, "localhost:4317",
     "host:port of the OpenTelemetry collector; the connection does not use TLS"},
    {"distributed-tracing-service-name", Kind::text, Support::used, "",
     "service name in distributed traces; use the same one for all members"},
    {"distributed-tracing-instance-id", Kind::text, Support::used, "",
     "instance ID in distributed traces; use a different one for each member"},
    {"distributed-tracing-sampling-rate", Kind::number, Support::used, "0",
     "number of requests per million to trace, in addition to those for which the client requests a trace"},
    {"config-file", Kind::text, Support::used, "",
     "path of a YAML or JSON file with all settings; it excludes all other flags and LOCKSTEP_* variables, except --check"},
    {"flight-recorder-bytes", Kind::size, Support::used, "0",
     "record the member's input for the `replay` command until the recording reaches this size, in bytes or with a unit (1G, 512MiB); "
     "at least 1MiB; 0: disabled"},
    {"flight-recorder-dir", Kind::text, Support::used, "", "directory for flight recordings; default: flight/ in the data directory"},
    {"flight-recorder-renew", Kind::boolean, Support::used, "false",
     "when the recording is nearly full, restart the member with the cluster's permission and begin a new one; "
     "--flight-recorder-bytes then limits all recordings together"},
    {"flight-recorder-renew-interval", Kind::duration, Support::used, "30m", "minimum time from a start of the member to its renewal"},
    {"flight-recorder-renew-without-quorum", Kind::boolean, Support::used, "false",
     "also renew in a cluster of one or two voters, whose clients must wait for the restart"},
    {"check", Kind::boolean, Support::used, "false",
     "validate the configuration, print what the member would do, and exit without changing anything"},
    {"version", Kind::boolean, Support::used, "false", "print the version and exit"},
    {"help", Kind::boolean, Support::used, "false", "print this help and exit"},
};

constexpr std::string_view kNoCount = "parse error, expected a whole number between 0 and ";

// What is wrong with a value of this kind; empty when nothing is.
std::string fault_in(Kind kind, std::string_view value) {
  switch (kind) {
    case Kind::boolean: return parse_boolean(value) ? "" : "parse error, expected true or false";
    case Kind::count: return parse_count(value) ? "" : std::string(kNoCount) + std::to_string(UINT64_MAX);
    case Kind::count32:
      return parse_count(value).value_or(UINT64_MAX) <= UINT32_MAX ? "" : std::string(kNoCount) + std::to_string(UINT32_MAX);
    case Kind::size: return parse_size(value) ? "" : "parse error, expected a size such as 1073741824, 1G or 512MiB";
    case Kind::number: return parse_number(value) ? "" : "parse error, expected a whole number";
    case Kind::duration: return parse_duration(value) ? "" : "parse error, expected a duration such as 100ms or 1h30m";
    case Kind::text:
    case Kind::gates:
    case Kind::v2_stage:
    case Kind::retention: return "";
    case Kind::urls: {
      if (value.empty()) return "";  // none
      const base::Result<std::vector<base::Url>> urls = read_urls(value);
      return urls ? "" : urls.error().detail;
    }
    case Kind::origins: return value == "*" ? "" : fault_in(Kind::urls, value);
    case Kind::state: return value == "new" || value == "existing" ? "" : "expected new or existing";
    case Kind::level: return parse_level(value) ? "" : "expected debug, info, warn, error, panic or fatal";
  }
  ASSERT(false);
}

// Returns whether the retention is zero, in any unit.
bool is_nothing(std::string_view retention) { return parse_number(retention) == 0 || parse_duration(retention) == base::Duration(0); }

bool is_same_value(Kind kind, std::string_view left, std::string_view right) {
  switch (kind) {
    case Kind::boolean: return parse_boolean(left) == parse_boolean(right);
    case Kind::count:
    case Kind::count32: return parse_count(left) == parse_count(right);
    case Kind::size: return parse_size(left) == parse_size(right);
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

}  // namespace

std::span<const Flag> shared_flags() { return kFlags; }

bool is_default(const Flag& flag, std::string_view value) { return is_same_value(flag.kind, value, flag.fallback); }

std::string add_value(const Flag& flag, std::string earlier, std::string value) {
  if (flag.kind == Kind::urls && value.empty()) return earlier;
  if (flag.kind == Kind::gates || flag.kind == Kind::v2_stage) return std::move(earlier) + "," + value;
  return value;
}

Parsed<std::string> check_value(const Program& program, const Flag& flag, std::string value, Origin origin) {
  const std::string name = origin == Origin::environment ? program.variable_of(flag) : std::string(flag.name);
  const bool is_flag = origin == Origin::command_line;
  if (flag.support == Support::obsolete) return value;
  // The items of most lists are compared with each other.
  const std::ptrdiff_t items_max = flag.name.find("-allowed-") == std::string_view::npos ? 1000 : 100'000;
  const bool has_nul = value.find('\0') != std::string::npos;  // system calls would take it for the end
  if (has_nul || std::count(value.begin(), value.end(), ',') >= items_max) {
    const std::string fault = has_nul ? "it contains a NUL character" : "it has more than " + std::to_string(items_max) + " items";
    return refuse(is_flag ? ExitCode::bad_syntax : ExitCode::failed, "invalid value for " + name + ": " + fault);
  }
  if (const std::string fault = flag.fault_in != nullptr ? flag.fault_in(value) : fault_in(flag.kind, value); !fault.empty()) {
    const std::string where = is_flag ? "flag -" + std::string(flag.name) : name;
    return refuse(is_flag ? ExitCode::bad_syntax : ExitCode::failed, "invalid value \"" + value + "\" for " + where + ": " + fault);
  }
  if (flag.support == Support::refused && !value.empty() && !is_default(flag, value)) {
    const std::string where = is_flag ? "--" + std::string(flag.name) : name;
    return refuse(ExitCode::failed, where + " is not supported (" + std::string(flag.help) + "); remove it");
  }
  // Flight recordings store the settings, and builds that know no units must be able to replay them.
  if (flag.kind == Kind::size && !parse_count(value)) return std::to_string(parse_size(value).value_or(0));
  return value;
}

}  // namespace hosting
