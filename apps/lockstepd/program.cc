#include "apps/lockstepd/program.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "apps/lib/hosting/settings/open_administration.h"
#include "apps/lib/hosting/settings/release.h"
#include "apps/lockstepd/etcd_files.h"
#include "apps/lockstepd/feature_gates.h"
#include "apps/lockstepd/options.h"
#include "apps/lockstepd/renamed_flags.h"
#include "core/etcd/auth/jwt_options.h"
#include "core/etcd/redaction/redaction.h"
#include "core/etcd/server/server.h"
#include "core/node/server/application.h"

namespace lockstepd {
namespace {

// etcd's own sample file still has some of them.
constexpr std::string_view kObsolete[] = {
    "debug",
    "discovery",
    "discovery-fallback",
    "discovery-proxy",
    "enable-v2",
    "experimental-enable-v2v3",
    "log-package-levels",
    "proxy",
    "proxy-dial-timeout",
    "proxy-failure-wait",
    "proxy-read-timeout",
    "proxy-refresh-interval",
    "proxy-write-timeout",
};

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

// A member that ignored these two would found a cluster of its own.
std::string fault_in_v2_proxy(std::string_view value) {
  return value.empty() || value == "off" ? "" : "lockstepd has no v2 proxy; run `etcd grpc-proxy` or `etcd gateway` instead";
}

std::string fault_in_v2_discovery(std::string_view value) {
  return value.empty() ? "" : "lockstepd has no v2 discovery; remove the flag if this member has data, or else use --discovery-endpoints";
}

class EtcdProgram final : public Program {
 public:
  EtcdProgram() : Program("lockstepd", "") {
    add_own_flags();
    adapt_shared_flags();
  }

  std::string usage() const override {
    return "lockstepd: an etcd v3 server\n\nusage: lockstepd [flags]\n"
           "       lockstepd dev [flags]    run three members on this machine; see `lockstepd dev --help`\n";
  }
  std::string version_text() const override;
  Parsed<Member> make_member(const Settings& settings, const Host& host, bool is_replay) const override;

  std::optional<Successor> successor_of(std::string_view earlier) const override { return find_successor(earlier); }
  bool is_obsolete_key(std::string_view key) const override {
    return std::find(std::begin(kObsolete), std::end(kObsolete), key) != std::end(kObsolete);
  }
  base::Status check_entry(const std::filesystem::path& path) const override { return check_no_etcd_data(path); }
  bool is_backup(const std::filesystem::path& path) const override { return is_etcd_database(path); }
  std::vector<std::string> key_files(const Settings& settings) const override {
    const base::Result<etcd::TokenOptions> token = etcd::parse_token_options(settings.get("auth-token"));
    if (!token) return {};
    return {std::string(token->get("priv-key")), std::string(token->get("pub-key"))};
  }
  // The replay uses a token provider without keys, because the replay hook has recorded the claims of each token.
  std::string recorded_value(std::string_view flag, const std::string& value) const override {
    return flag == "auth-token" && !value.starts_with("simple") ? "" : value;
  }
  std::shared_ptr<io::Redaction> make_redaction() const override {
    return std::make_shared<etcd::redaction::Redaction>(etcd::redaction::Scope::secrets);
  }

 private:
  void add_own_flags();
  void adapt_shared_flags();
};

// With the shared ones, these are all flags of etcd 3.7 (behaviour reference §11.1). etcd itself ignores the obsolete ones.
void EtcdProgram::add_own_flags() {
  // clang-format off
  add_flags_after("wal-dir", {
    {"snapshot-count", Kind::count, Support::accepted, "10000",
     "lockstepd decides when to truncate its WAL; in etcd, the number of entries between snapshots"},
    {"snapshot-catchup-entries", Kind::count, Support::accepted, "5000", "lockstepd decides how many entries to keep for slow followers"},
    {"max-snapshots", Kind::count, Support::accepted, "5", "lockstepd keeps no snapshot files; in etcd, the number to keep"},
    {"v2-deprecation", Kind::v2_stage, Support::accepted, "write-only",
     "lockstepd has no v2 store; in etcd, the deprecation stage of that store", &fault_in_v2_stages},
    {"max-wals", Kind::count, Support::accepted, "5", "lockstepd decides how many WAL files to keep"},
  });
  add_flags_after("initial-election-tick-advance", {
    {"pre-vote", Kind::boolean, Support::accepted, "true", "lockstepd always uses Raft's pre-vote phase"},
  });
  add_flags_after("quota-backend-bytes", {
    {"backend-bbolt-freelist-type", Kind::text, Support::accepted, "map",
     "lockstepd does not use bbolt; in etcd, the type of bbolt's freelist"},
    {"backend-batch-interval", Kind::duration, Support::accepted, "0s",
     "lockstepd decides when to commit to its store; in etcd, the maximum time between commits"},
    {"backend-batch-limit", Kind::number, Support::accepted, "0",
     "lockstepd decides when to commit to its store; in etcd, the maximum operations per commit"},
    {"bootstrap-defrag-threshold-megabytes", Kind::count, Support::accepted, "0",
     "lockstepd releases free pages gradually; in etcd, the free megabytes that trigger a defragmentation at startup"},
  });
  add_flags_after("memory-limit", {
    {"max-txn-ops", Kind::count, Support::used, "128", "maximum number of operations in a transaction"},
  });
  add_flags_after("socket-reuse-port", {
    {"socket-reuse-address", Kind::boolean, Support::accepted, "false", "lockstepd always sets SO_REUSEADDR on its listeners"},
    {"raft-read-timeout", Kind::duration, Support::accepted, "5s",
     "lockstepd uses its own timeouts for peer connections; in etcd, their read timeout"},
    {"raft-write-timeout", Kind::duration, Support::accepted, "5s",
     "lockstepd uses its own timeouts for peer connections; in etcd, their write timeout"},
  });
  add_flags_after("discovery-password", {
    {"discovery-fallback", Kind::text, Support::used, "exit", "action when discovery fails; the only supported value is exit"},
    {"standby-source", Kind::text, Support::used, "",
     "comma-separated client endpoints of an etcd or lockstepd cluster; a new cluster becomes its read-only standby until "
     "`lockstep promote` (not an etcd flag)"},
    {"standby-cacert", Kind::text, Support::used, "", "CA bundle (PEM) for the certificates of --standby-source; default: the system's CAs"},
    {"standby-cert", Kind::text, Support::used, "", "client certificate (PEM) that a standby presents to --standby-source"},
    {"standby-key", Kind::text, Support::used, "", "private key (PEM) for --standby-cert"},
    {"standby-user", Kind::text, Support::used, "", "user with the role root as whom a standby logs in at --standby-source"},
    {"standby-password", Kind::text, Support::used, "", "password of --standby-user"},
    {"standby-check-interval", Kind::duration, Support::used, "1m0s",
     "time between comparisons of a standby's hash with that of its source; for each, etcd reads its whole database"},
    {"standby-listen-urls", Kind::urls, Support::used, "",
     "comma-separated URLs on which a standby serves operators; if set, --listen-client-urls stay closed until the promotion"},
  });
  add_flags_after("key-file", {
    {"client-cert-file", Kind::text, Support::used, "",
     "certificate (PEM) that this member presents when it connects to a client URL; default: --cert-file"},
    {"client-key-file", Kind::text, Support::used, "", "private key (PEM) for --client-cert-file"},
  });
  add_flags_after("host-whitelist", {
    {"auth-token", Kind::text, Support::used, "simple",
     "type of auth token: simple, or jwt,sign-method=...,priv-key=...,pub-key=...,ttl=...; empty: issue no tokens"},
    {"bcrypt-cost", Kind::count, Support::used, "10",
     "bcrypt cost for hashing passwords, 4 to 31; each increment doubles the hashing time"},
    {"auth-token-ttl", Kind::count, Support::used, "300", "time after which an unused simple auth token expires, in seconds"},
    {"auto-compaction-mode", Kind::text, Support::used, "periodic",
     "how --auto-compaction-retention is interpreted: periodic (a time) or revision (a number of revisions)"},
    {"auto-compaction-retention", Kind::retention, Support::used, "0",
     "history that automatic compaction keeps: a duration (90m) or a number of hours in periodic mode, a number of revisions in "
     "revision mode; 0: no automatic compaction"},
    {"compaction-batch-limit", Kind::number, Support::used, "0",
     "maximum number of old key versions that one compaction batch deletes, up to 10000; 0: 1000"},
    {"compaction-sleep-interval", Kind::duration, Support::used, "0s", "pause between compaction batches; 0: 10ms"},
    {"corrupt-check-time", Kind::duration, Support::used, "0s",
     "time between corruption checks, in which the leader compares the hashes of all members' data; 0: disabled"},
    {"compact-hash-check-time", Kind::duration, Support::used, "1m0s",
     "time between comparisons of the members' compaction hashes; requires the feature gate CompactHashCheck"},
    {"watch-progress-notify-interval", Kind::duration, Support::used, "0s",
     "time between progress notifications to idle watchers that request them, at least 100ms; 0: 10m"},
    {"downgrade-check-time", Kind::duration, Support::used, "5s",
     "time between the leader's checks of whether a downgrade has finished; 0: disabled"},
  });
  add_flags_after("log-level", {
    {"logger", Kind::text, Support::used, "zap", "name of etcd's logging library; the only supported value is zap"},
  });
  add_flags_after("distributed-tracing-sampling-rate", {
    {"feature-gates", Kind::gates, Support::used, "",
     "optional features as Name=true,Name=false,...; InitialCorruptCheck, CompactHashCheck, LeaseCheckpoint and LeaseCheckpointPersist "
     "take effect", &fault_in_gates},
  });
  add_flags_after("help", {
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
    // etcd 3.4 or 3.5 has these, and its command lines must work for an import.
    {"debug", Kind::boolean, Support::obsolete, "", ""},
    {"discovery", Kind::text, Support::obsolete, "", "", &fault_in_v2_discovery},
    {"discovery-proxy", Kind::text, Support::obsolete, "", ""},
    {"enable-v2", Kind::boolean, Support::obsolete, "", ""},
    {"experimental-enable-v2v3", Kind::text, Support::obsolete, "", ""},
    {"log-package-levels", Kind::text, Support::obsolete, "", ""},
    {"proxy", Kind::text, Support::obsolete, "", "", &fault_in_v2_proxy},
    {"proxy-dial-timeout", Kind::text, Support::obsolete, "", ""},
    {"proxy-failure-wait", Kind::text, Support::obsolete, "", ""},
    {"proxy-read-timeout", Kind::text, Support::obsolete, "", ""},
    {"proxy-refresh-interval", Kind::text, Support::obsolete, "", ""},
    {"proxy-write-timeout", Kind::text, Support::obsolete, "", ""},
  });
  // clang-format on
}

void EtcdProgram::adapt_shared_flags() {
  set_help("data-dir", "path of the data directory; default: <name>.etcd");
  set_help("quota-backend-bytes",
           "store size at which the member raises the NOSPACE alarm and rejects puts, in bytes; 0: 2 GiB, negative: unlimited");
  set_help("memory-limit", std::string(find_flag("memory-limit")->help) + " (not an etcd flag)");
  set_default("initial-advertise-peer-urls", "http://localhost:2380");
  set_help("initial-advertise-peer-urls", "comma-separated peer URLs that this member advertises to the cluster at its first start");
  set_default("advertise-client-urls", "http://localhost:2379");
  set_help("advertise-client-urls", "comma-separated client URLs that this member advertises to the cluster and to clients");
  set_default("initial-cluster-token", "etcd-cluster");
  set_help("discovery-srv-name", "suffix of the SRV service name for --discovery-srv, as in _etcd-server-SUFFIX");
  set_help("discovery-endpoints",
           "comma-separated endpoints of the discovery service, an existing cluster where the members of a new cluster register");
  set_help("client-cert-auth",
           "require TLS clients to present a valid certificate; with authentication enabled, its common name identifies the user");
  set_help("client-cert-allowed-cn",
           "comma-separated common names; a client's certificate must have one of them (in etcd, only a key of the configuration file)");
  set_help("enable-grpc-gateway", "serve the v3 API as JSON over HTTP under /v3/");
  set_default("distributed-tracing-service-name", "etcd");
  set_help("config-file",
           "path of a YAML or JSON file with all settings; if set, all other flags and ETCD_* variables are ignored, except --check");
  set_help("flight-recorder-bytes",
           "record the member's input for `lockstep replay` until the recording reaches this size, in bytes or with a unit (1G, 512MiB); "
           "at least 1MiB; 0: disabled (not an etcd flag)");
  set_help("flight-recorder-dir", std::string(find_flag("flight-recorder-dir")->help) + " (not an etcd flag)");
  set_help("check", std::string(find_flag("check")->help) + " (not an etcd flag)");
}

// Four lines, like etcd's, for tools that read the first.
std::string EtcdProgram::version_text() const {
  // The API that clients may rely on; our own version is a matter of its own.
  return "etcd Version: 3.7.1\n"
         "Git SHA: " +
         hosting::release_text() +
         "\n"
         "Go Version: none, this is C++23\n"
#if defined(__x86_64__)
         "Go OS/Arch: linux/amd64\n";
#elif defined(__aarch64__)
         "Go OS/Arch: linux/arm64\n";
#else
         "Go OS/Arch: linux/other\n";
#endif
}

Parsed<Member> EtcdProgram::make_member(const Settings& settings, const Host& host, bool is_replay) const {
  const Parsed<Options> options = make_valid_options(settings, host, is_replay);
  if (!options) return std::unexpected(options.error());
  Member member{static_cast<const ProcessOptions&>(*options), static_cast<const node::Config&>(options->config), {}};
  etcd::ServerConfig own = options->config;
  own.warning_without_authentication = hosting::no_authentication_warning(member).value_or("");
  member.make_application = [own](const io::World& world, const node::Config& shared) {
    etcd::ServerConfig config = own;
    static_cast<node::Config&>(config) = shared;
    return etcd::make_application(world, std::move(config));
  };
  return member;
}

}  // namespace

const Program& program() {
  static const EtcdProgram kProgram;
  return kProgram;
}

}  // namespace lockstepd
