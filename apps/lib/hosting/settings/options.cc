#include "apps/lib/hosting/settings/options.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "apps/lib/hosting/settings/tracing_options.h"
#include "apps/lib/hosting/settings/urls.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr std::uint64_t kRecommendedRequestBytes = 10U << 20U;
constexpr std::uint64_t kMemoryLimitMin = 64U << 20U;  // a lower value was meant as megabytes

std::unexpected<Refusal> failed(std::string text) { return refuse(ExitCode::failed, std::move(text)); }

bool has_explicit_urls(const Settings& settings, std::string_view flag) { return settings.is_set(flag) && !settings.get(flag).empty(); }
// A list without any leaves the default in force (behaviour reference §11.1).
std::vector<base::Url> urls_of(const Settings& settings, std::string_view flag) {
  const std::string_view text = has_explicit_urls(settings, flag) ? settings.get(flag) : settings.program->find_flag(flag)->fallback;
  if (text.empty()) return {};
  base::Result<std::vector<base::Url>> urls = read_urls(text);
  ASSERT(urls.has_value());
  return std::move(*urls);
}

std::vector<std::string> texts_of(const std::vector<base::Url>& urls) {
  std::vector<std::string> texts;
  texts.reserve(urls.size());
  for (const base::Url& url : urls) texts.push_back(url.text);
  return texts;
}

// Port 0 is another one each time.
bool is_same_place(const io::Address& left, const io::Address& right) {
  return left.host == right.host && left.port == right.port && (left.port != 0 || io::is_unix_socket(left));
}

Parsed<std::vector<io::Address>> addresses_of(const Settings& settings, std::string_view flag, io::Security security) {
  std::vector<io::Address> addresses;
  for (const base::Url& url : urls_of(settings, flag)) {
    base::Result<io::Address> address = listen_address(url, security);
    if (address && security == io::Security::members && io::is_unix_socket(*address)) {
      return failed("--" + std::string(flag) + ": peer URLs must use http or https, not " + url.text);
    }
    if (!address) return failed("--" + std::string(flag) + ": " + address.error().detail);
    const auto known =
        std::find_if(addresses.begin(), addresses.end(), [&](const io::Address& other) { return is_same_place(other, *address); });
    if (known == addresses.end()) {
      addresses.push_back(std::move(*address));
    } else if (known->security != address->security) {
      // One port for both (behaviour reference §10.1); only clients have that.
      if (security != io::Security::clients) {
        return failed("--" + std::string(flag) + ": TLS and plain HTTP cannot share " + io::to_text(*address));
      }
      known->security = io::Security::clients_or_none;
    }
  }
  return addresses;
}

// `name=url,name2=url2`; a name that is repeated adds a URL, and nothing between two commas is nothing (behaviour reference §7.2).
Parsed<std::vector<node::InitialMember>> parse_initial_cluster(std::string_view text) {
  std::vector<node::InitialMember> members;
  for (const std::string_view one : base::split_nonempty(text, ',')) {
    const std::size_t equals = one.find('=');
    if (equals == std::string_view::npos) return failed("--initial-cluster: \"" + std::string(one) + "\" does not have the form name=url");
    const std::string_view name = one.substr(0, equals);
    const base::Result<base::Url> url = read_url(one.substr(equals + 1));
    if (!url) return failed("--initial-cluster: " + url.error().detail);
    const auto known =
        std::find_if(members.begin(), members.end(), [name](const node::InitialMember& member) { return member.name == name; });
    if (known != members.end()) {
      known->peer_urls.push_back(url->text);
    } else {
      members.push_back({std::string(name), {url->text}});
    }
  }
  return members;
}

// A service's member advertises the URLs that it listens on, with this machine's address in place of a wildcard.
std::vector<std::string> listened_urls(const Settings& settings, std::string_view listen_flag, const std::string& default_host) {
  std::vector<std::string> texts;
  for (const base::Url& url : urls_of(settings, listen_flag)) {
    const bool is_wildcard = url.scheme.starts_with("http") && url.host.find_first_not_of("0.:") == std::string::npos;
    const std::string host = default_host.empty() ? "localhost" : default_host;
    std::string text = is_wildcard ? url.scheme + "://" + host + ":" + std::to_string(url.port) : url.text;
    if (std::find(texts.begin(), texts.end(), text) == texts.end()) texts.push_back(std::move(text));
  }
  return texts;
}

// A member that listens everywhere and has no flag for what to advertise advertises this machine's address
// (behaviour reference §11.5).
Parsed<std::vector<std::string>> advertised(const Settings& settings, std::string_view advertise_flag, std::string_view listen_flag,
                                            const std::vector<io::Address>& listen, const std::string& default_host) {
  if (!settings.program->is_etcd() && !has_explicit_urls(settings, advertise_flag))
    return listened_urls(settings, listen_flag, default_host);
  const auto everywhere = std::find_if(listen.begin(), listen.end(), [](const io::Address& address) { return address.host == "0.0.0.0"; });
  if (!has_explicit_urls(settings, advertise_flag) && everywhere != listen.end() && !default_host.empty()) {
    return std::vector<std::string>{"http://" + default_host + ":" + std::to_string(everywhere->port)};
  }
  const std::vector<base::Url> urls = urls_of(settings, advertise_flag);
  for (const base::Url& url : urls) {
    if (url.host.empty())
      return failed("--" + std::string(advertise_flag) + ": the URL " + url.text + " has no host; add this member's address");
  }
  return texts_of(urls);
}

// The same address twice would be a busy port later, with a puzzling message.
Parsed<bool> check_distinct(const node::Config& config) {
  struct FlagAddress {
    std::string_view flag;
    io::Address address;
  };
  std::vector<FlagAddress> all;
  const auto add = [&all](std::string_view flag, const std::vector<io::Address>& addresses) -> Parsed<bool> {
    for (const io::Address& address : addresses) {
      const auto taken =
          std::find_if(all.begin(), all.end(), [&address](const FlagAddress& other) { return is_same_place(other.address, address); });
      if (taken != all.end()) {
        return failed("--" + std::string(taken->flag) + " and --" + std::string(flag) + " both name " + io::to_text(address) +
                      ": give one of them another " + (io::is_unix_socket(address) ? "path" : "port"));
      }
      all.push_back({flag, address});
    }
    return true;
  };
  if (Parsed<bool> added = add("listen-client-urls", config.listen_client); !added) return added;
  if (Parsed<bool> added = add("listen-client-http-urls", config.listen_http); !added) return added;
  if (Parsed<bool> added = add("standby-listen-urls", config.listen_interim); !added) return added;
  if (Parsed<bool> added = add("listen-metrics-urls", config.listen_metrics); !added) return added;
  return add("listen-peer-urls", config.listen_peer);
}

Parsed<bool> fill_addresses(const Settings& settings, const std::string& default_host, node::Config& config) {
  if (settings.program->is_etcd() && settings.file.empty() && settings.is_set("listen-client-urls") &&
      !settings.is_set("advertise-client-urls")) {
    return failed("--advertise-client-urls is required when --listen-client-urls is set explicitly");
  }
  Parsed<std::vector<io::Address>> client = addresses_of(settings, "listen-client-urls", io::Security::clients);
  if (!client) return std::unexpected(client.error());
  Parsed<std::vector<io::Address>> peer = addresses_of(settings, "listen-peer-urls", io::Security::members);
  if (!peer) return std::unexpected(peer.error());
  Parsed<std::vector<io::Address>> http = addresses_of(settings, "listen-client-http-urls", io::Security::clients);
  if (!http) return std::unexpected(http.error());
  if (client->empty() && !http->empty()) return failed("--listen-client-http-urls requires --listen-client-urls");
  Parsed<std::vector<io::Address>> metrics = addresses_of(settings, "listen-metrics-urls", io::Security::monitors);
  if (!metrics) return std::unexpected(metrics.error());
  if (settings.has_flag("standby-listen-urls")) {
    Parsed<std::vector<io::Address>> interim = addresses_of(settings, "standby-listen-urls", io::Security::clients);
    if (!interim) return std::unexpected(interim.error());
    config.listen_interim = std::move(*interim);
  }
  config.listen_client = std::move(*client);
  config.listen_http = std::move(*http);
  config.listen_metrics = std::move(*metrics);
  config.listen_peer = std::move(*peer);
  Parsed<std::vector<std::string>> client_urls =
      advertised(settings, "advertise-client-urls", "listen-client-urls", config.listen_client, default_host);
  if (!client_urls) return std::unexpected(client_urls.error());
  Parsed<std::vector<std::string>> peer_urls =
      advertised(settings, "initial-advertise-peer-urls", "listen-peer-urls", config.listen_peer, default_host);
  if (!peer_urls) return std::unexpected(peer_urls.error());
  config.advertise_client_urls = std::move(*client_urls);
  config.initial_advertise_peer_urls = std::move(*peer_urls);
  return check_distinct(config);
}

Parsed<bool> fill_cluster(const Settings& settings, ProcessOptions& options, node::Config& config) {
  config.initial_cluster_token = settings.get("initial-cluster-token");
  config.is_joining = settings.get("initial-cluster-state") == "existing";
  config.force_new_cluster = boolean_of(settings, "force-new-cluster");
  const std::string_view repair = settings.get("self-repair");
  if (repair != "off" && repair != "store" && repair != "all")
    return failed("--self-repair must be store, all or off, not \"" + std::string(repair) + "\"");
  config.self_repair = repair == "off" ? node::RepairMode::off : repair == "all" ? node::RepairMode::all : node::RepairMode::store;
  const std::string_view finalization = settings.get("upgrade-finalization");
  if (finalization != "automatic" && finalization != "manual")
    return failed("--upgrade-finalization must be automatic or manual, not \"" + std::string(finalization) + "\"");
  config.finalizes_manually = finalization == "manual";
  config.strict_reconfig_check = boolean_of(settings, "strict-reconfig-check");
  config.max_learners = static_cast<std::uint64_t>(std::max<std::int64_t>(number_of(settings, "max-learners"), 0));
  // etcd's default, which sample files spell out, follows the member's name.
  const std::string_view cluster = settings.get("initial-cluster");
  if (cluster.empty() || (cluster == kDefaultInitialCluster && config.name != "default")) {
    config.initial_cluster = {{config.name, config.initial_advertise_peer_urls}};
    return true;
  }
  Parsed<std::vector<node::InitialMember>> members = parse_initial_cluster(cluster);
  if (!members && !options.has_log) return std::unexpected(members.error());
  if (!members) options.warnings.push_back("ignored because the member already has data: " + members.error().text);
  // If the log turns out to be empty, validate_bootstrap() refuses a cluster without members.
  config.initial_cluster = members.value_or(std::vector<node::InitialMember>());
  return true;
}

// Nothing and less mean "not set", and then grpc-go's own times hold: of interval and timeout either both or none is set
// (behaviour reference §11.1).
void fill_keepalive(const Settings& settings, node::Config& config) {
  constexpr base::Duration kNone{0};
  constexpr base::Duration kIntervalMin = std::chrono::seconds(1);
  const base::Duration min_time = duration_of(settings, "grpc-keepalive-min-time");
  config.grpc_keepalive_min_time = min_time > kNone ? min_time : std::chrono::minutes(5);
  const base::Duration interval = duration_of(settings, "grpc-keepalive-interval");
  const base::Duration timeout = duration_of(settings, "grpc-keepalive-timeout");
  if (interval <= kNone || timeout <= kNone) return;
  config.grpc_keepalive_interval = std::max(interval, kIntervalMin);
  config.grpc_keepalive_timeout = timeout;
}

Parsed<bool> fill_limits(const Settings& settings, ProcessOptions& options, node::Config& config) {
  // Larger than any sensible time; what is sensible is node::validate()'s to say, this only keeps the product small.
  constexpr std::uint64_t kMillisecondsMax = 1'000'000'000;
  for (const std::string_view flag : {"heartbeat-interval", "election-timeout"}) {
    if (count_of(settings, flag) > kMillisecondsMax) return failed("--" + std::string(flag) + " is too long: the unit is milliseconds");
  }
  config.heartbeat_interval = std::chrono::milliseconds(count_of(settings, "heartbeat-interval"));
  config.election_timeout = std::chrono::milliseconds(count_of(settings, "election-timeout"));
  config.initial_election_tick_advance = boolean_of(settings, "initial-election-tick-advance");
  config.max_request_bytes = count_of(settings, "max-request-bytes");
  if (config.max_request_bytes > kRecommendedRequestBytes) {
    options.warnings.push_back("exceeded recommended request limit: --max-request-bytes above 10 MiB");
  }
  config.quota_backend_bytes = number_of(settings, "quota-backend-bytes");
  config.memory_limit_bytes = count_of(settings, "memory-limit");
  if (config.memory_limit_bytes > 0 && config.memory_limit_bytes < kMemoryLimitMin) {
    return failed("--memory-limit of " + std::to_string(config.memory_limit_bytes) +
                  " bytes is too small: use at least 64MiB, or 0 for the default");
  }
  config.has_json_gateway = boolean_of(settings, "enable-grpc-gateway");
  config.times_calls = settings.get("metrics") == "extensive";
  const auto streams = static_cast<std::uint32_t>(count_of(settings, "max-concurrent-streams"));
  config.max_concurrent_streams = streams == 0 ? UINT32_MAX : streams;
  fill_keepalive(settings, config);
  return true;
}

// Behaviour reference §10.2. For lockstepd an empty list means `*`.
void fill_access(const Settings& settings, node::Config& config) {
  const std::string_view origins = settings.get("cors");
  if (origins == "*" && !settings.program->is_etcd()) config.cors_origins = {"*"};
  if (!origins.empty() && origins != "*") {
    const base::Result<std::vector<base::Url>> urls = read_urls(settings.program->is_etcd() ? std::string(origins) : base::lower(origins));
    ASSERT(urls.has_value());
    config.cors_origins = texts_of(*urls);
  }
  if (settings.get("host-whitelist").empty()) return;
  for (const std::string& host : settings.list("host-whitelist")) config.host_whitelist.emplace_back(base::trimmed(host));
  if (config.host_whitelist.size() > 1 && config.host_whitelist.back().empty()) config.host_whitelist.pop_back();  // a trailing comma
}

void fill_machine(const Settings& settings, ProcessOptions& options) {
  options.shares_ports = boolean_of(settings, "socket-reuse-port");
  options.locks_memory = boolean_of(settings, "memory-mlock");
  options.skips_syncs = boolean_of(settings, "unsafe-no-fsync");
  if (options.skips_syncs)
    options.warnings.push_back("--unsafe-no-fsync: a crash of this machine can lose acknowledged writes or corrupt the data");
}

Parsed<bool> fill_renewal(const Settings& settings, ProcessOptions& options, node::Config& config) {
  const bool needs_quorum = !boolean_of(settings, "flight-recorder-renew-without-quorum");
  options.flight_renew_interval = duration_of(settings, "flight-recorder-renew-interval");
  if (options.flight_renew_interval < base::Duration()) return failed("--flight-recorder-renew-interval must not be negative");
  if (!boolean_of(settings, "flight-recorder-renew")) {
    if (!needs_quorum)
      options.warnings.emplace_back("--flight-recorder-renew-without-quorum has no effect without --flight-recorder-renew");
  } else if (options.flight_bytes == 0) {
    options.warnings.emplace_back("--flight-recorder-renew: nothing is recorded without --flight-recorder-bytes");
  } else {
    config.planned_restarts = needs_quorum ? node::PlannedRestarts::with_quorum : node::PlannedRestarts::even_without_quorum;
  }
  return true;
}

Parsed<bool> fill_flight(const Settings& settings, ProcessOptions& options) {
  constexpr std::uint64_t kFlightBytesMin = 1U << 20U;
  options.flight_bytes = count_of(settings, "flight-recorder-bytes");
  options.flight_directory = settings.get("flight-recorder-dir");
  if (options.flight_directory.empty()) options.flight_directory = options.data_directory + "/" + kFlightDirectoryName;
  else if (options.flight_bytes == 0)
    options.warnings.emplace_back("--flight-recorder-dir: nothing is recorded without --flight-recorder-bytes");
  if (options.flight_bytes == 0 || options.flight_bytes >= kFlightBytesMin) return true;
  return failed("--flight-recorder-bytes of " + std::to_string(options.flight_bytes) +
                " bytes is too small: use at least 1MiB, or 0 to disable recording");
}

// What etcd looks at first (behaviour reference §11.8).
Parsed<bool> fill_log(const Settings& settings, ProcessOptions& options, node::Config& config) {
  Parsed<LogOptions> log = read_log(settings);
  if (!log) return std::unexpected(log.error());
  options.log = std::move(*log);
  const std::optional<io::Level> level = parse_level(settings.get("log-level"));
  ASSERT(level.has_value());
  options.log_level = *level;
  return fill_insight(settings, *level, config);
}

}  // namespace

std::uint64_t count_of(const Settings& settings, std::string_view flag) {
  const std::optional<std::uint64_t> count = parse_count(settings.get(flag));
  ASSERT(count.has_value());
  return *count;
}
std::int64_t number_of(const Settings& settings, std::string_view flag) {
  const std::optional<std::int64_t> number = parse_number(settings.get(flag));
  ASSERT(number.has_value());
  return *number;
}
bool boolean_of(const Settings& settings, std::string_view flag) {
  const std::optional<bool> boolean = parse_boolean(settings.get(flag));
  ASSERT(boolean.has_value());
  return *boolean;
}
base::Duration duration_of(const Settings& settings, std::string_view flag) {
  const std::optional<base::Duration> duration = parse_duration(settings.get(flag));
  ASSERT(duration.has_value());
  constexpr base::Duration kForEver = std::chrono::hours(10 * 365 * 24);  // a clock can still be that far ahead of now
  return std::min(*duration, kForEver);
}

Parsed<bool> read_member(const Settings& settings, const std::string& default_host, bool is_replay, ProcessOptions& options,
                         node::Config& config) {
  options.warnings = settings.warnings;
  if (const auto filled = fill_log(settings, options, config); !filled) return std::unexpected(filled.error());
  config.name = settings.get("name");
  if (config.name.empty()) return failed("--name is empty: give the member a name, or remove the flag");
  options.data_directory = settings.get("data-dir");
  if (options.data_directory.empty())
    options.data_directory = config.name + "." + (settings.program->is_etcd() ? "etcd" : settings.program->service());
  options.log_directory = settings.get("wal-dir");
  std::error_code error;
  options.has_log = is_replay || std::filesystem::exists(options.data_directory + "/wal", error) ||
                    std::filesystem::exists(options.data_directory + "/member/snap", error);  // etcd's, which lockstepd imports

  // In this order: the initial cluster's default is what the member advertises.
  if (const auto filled = fill_addresses(settings, default_host, config); !filled) return std::unexpected(filled.error());
  if (const auto filled = fill_cluster(settings, options, config); !filled) return std::unexpected(filled.error());
  return fill_limits(settings, options, config);
}

Parsed<bool> read_process(const Settings& settings, ProcessOptions& options, node::Config& config) {
  if (const auto filled = fill_flight(settings, options); !filled) return std::unexpected(filled.error());
  if (const auto filled = fill_renewal(settings, options, config); !filled) return std::unexpected(filled.error());
  fill_access(settings, config);
  fill_machine(settings, options);
  return true;
}

Parsed<bool> read_connections(const Settings& settings, ProcessOptions& options, const node::Config& config) {
  Parsed<TlsOptions> tls = read_tls(settings, config, options.data_directory, options.warnings);
  if (!tls) return std::unexpected(tls.error());
  options.tls = std::move(*tls);
  Parsed<DiscoveryOptions> discovery = read_discovery(settings, options.has_log, options.warnings);
  if (!discovery) return std::unexpected(discovery.error());
  options.discovery = std::move(*discovery);
  if (options.discovery.dns && options.tls.members && options.tls.members->trusted_ca_file.empty()) {
    options.tls.members->dialled_name = options.discovery.dns->domain;
  }
  for (const auto& [name, value] : settings.values) {
    const Flag& flag = *settings.program->find_flag(name);
    if (flag.support == Support::accepted && !is_default(flag, value)) {
      options.warnings.push_back("flag --" + name + " has no effect (" + std::string(flag.help) + ")");
    }
  }
  return true;
}

void use_memory_of(std::uint64_t machine_bytes, ProcessOptions& options, node::Config& config) {
  std::uint64_t& limit = config.memory_limit_bytes;
  if (limit == 0) {
    limit = machine_bytes - machine_bytes / 4;
  } else if (machine_bytes > 0 && limit > machine_bytes) {
    options.warnings.push_back(
        base::format("--memory-limit of {} bytes is more than the {} bytes that this machine or its container has", limit, machine_bytes));
  }
}

}  // namespace hosting
