#include "apps/lib/hosting/settings/discovery_options.h"

#include <algorithm>
#include <utility>

#include "apps/lib/hosting/settings/urls.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/base/url.h"
#include "core/base/utf8.h"
#include "io/address.h"

namespace hosting::inline lockstep_internal {
namespace {

std::unexpected<Refusal> no_discovery(std::string text) { return refuse(ExitCode::failed, std::move(text)); }

Parsed<io::Address> endpoint_of(const std::string& flag, std::string_view text, bool has_tls) {
  if (text.find(',') != std::string_view::npos && !text.starts_with("unix")) {
    return no_discovery("--" + flag + ": \"" + std::string(text) +
                        "\" is a single list item that contains a comma; write each endpoint as a separate item");
  }
  const bool has_scheme = text.find("://") != std::string_view::npos;
  const base::Result<base::Url> url = base::parse_url(has_scheme ? std::string(text) : "http://" + std::string(text));
  if (!url) return no_discovery("--" + flag + ": " + url.error().detail);
  if (url->scheme.starts_with("unix")) {
    base::Result<io::Address> path = listen_address(*url, io::Security::clients);
    if (!path) return no_discovery("--" + flag + ": " + path.error().detail);
    return std::move(*path);
  }
  const bool is_secure = url->scheme == "https" || (!has_scheme && has_tls);
  return io::Address{url->host, url->port, is_secure ? io::Security::clients : io::Security::none};
}

base::Duration time_of(const Settings& settings, std::string_view flag) {
  constexpr base::Duration kLeast = std::chrono::milliseconds(1);
  constexpr base::Duration kMost = std::chrono::hours(24);
  return std::clamp(parse_duration(settings.get(flag)).value_or(kMost), kLeast, kMost);
}

Parsed<std::optional<io::real::tls::Settings>> tls_of(const Settings& settings) {
  io::real::tls::Settings tls;
  tls.dialling = {std::string(settings.get("discovery-cert")), std::string(settings.get("discovery-key"))};
  tls.trusted_ca_file = settings.get("discovery-cacert");
  tls.verifies_dialled = !parse_boolean(settings.get("discovery-insecure-skip-tls-verify")).value_or(false);
  if (tls.dialling.certificate_file.empty() != tls.dialling.key_file.empty()) {
    return no_discovery("--discovery-cert and --discovery-key must both be present: key: " + tls.dialling.key_file +
                        ", cert: " + tls.dialling.certificate_file);
  }
  const bool is_wanted = tls.dialling.is_given() || !tls.trusted_ca_file.empty() || !tls.verifies_dialled ||
                         !parse_boolean(settings.get("discovery-insecure-transport")).value_or(true);
  return is_wanted ? std::optional(std::move(tls)) : std::nullopt;
}

Parsed<DiscoveryOptions> read_register(const Settings& settings, std::vector<std::string>& warnings) {
  for (const std::string_view flag : {"discovery-user", "discovery-password"}) {
    if (!base::is_utf8(settings.get(flag))) return no_discovery("--" + std::string(flag) + " is not valid UTF-8");
  }
  Parsed<std::optional<io::real::tls::Settings>> tls = tls_of(settings);
  if (!tls) return std::unexpected(tls.error());
  Parsed<std::vector<io::Address>> endpoints = read_endpoints(settings, "discovery-endpoints", tls->has_value());
  if (!endpoints) return std::unexpected(endpoints.error());
  DiscoveryOptions options;
  const bool is_secure =
      std::any_of(endpoints->begin(), endpoints->end(), [](const io::Address& one) { return one.security != io::Security::none; });
  if (is_secure) options.registry_tls = tls->value_or(io::real::tls::Settings());
  node::RegisterConfig& config = options.registry.emplace();
  config.token = settings.get("discovery-token");
  config.endpoints = std::move(*endpoints);
  config.dial_timeout = time_of(settings, "discovery-dial-timeout");
  config.request_timeout = time_of(settings, "discovery-request-timeout");
  config.keepalive_time = time_of(settings, "discovery-keepalive-time");
  config.keepalive_timeout = time_of(settings, "discovery-keepalive-timeout");
  config.user = settings.get("discovery-user");
  config.password = settings.get("discovery-password");
  if (config.user.empty() != config.password.empty()) {
    warnings.emplace_back("connecting to the discovery service without authentication; set both --discovery-user and --discovery-password");
  }
  return options;
}

}  // namespace

Parsed<std::vector<io::Address>> read_endpoints(const Settings& settings, const std::string& flag, bool has_tls) {
  std::vector<io::Address> endpoints;
  for (const std::string& item : settings.list(flag)) {
    const std::string_view one = base::trimmed(item);
    if (one.empty()) return no_discovery("--" + flag + " must not contain empty endpoints");
    Parsed<io::Address> endpoint = endpoint_of(flag, one, has_tls);
    if (!endpoint) return std::unexpected(endpoint.error());
    if (std::find(endpoints.begin(), endpoints.end(), *endpoint) == endpoints.end()) endpoints.push_back(std::move(*endpoint));
  }
  return endpoints;
}

Parsed<DiscoveryOptions> read_discovery(const Settings& settings, bool has_log, std::vector<std::string>& warnings) {
  const std::string_view fallback = settings.has_flag("discovery-fallback") ? settings.get("discovery-fallback") : "";
  if (fallback == "proxy") return no_discovery("v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"");
  if (!fallback.empty() && fallback != "exit") {
    return refuse(ExitCode::bad_syntax,
                  "invalid value \"" + std::string(fallback) + "\" for flag -discovery-fallback: the only supported value is exit");
  }
  const bool has_endpoints = !settings.get("discovery-endpoints").empty();
  const bool has_dns = !settings.get("discovery-srv").empty();
  // In a file, etcd cannot tell the default from a key that is not there.
  const std::string_view cluster = settings.get("initial-cluster");
  const bool has_cluster = !cluster.empty() && (settings.file.empty() || cluster != kDefaultInitialCluster);
  if (int{has_endpoints} + int{has_dns} + int{has_cluster} > 1) {
    return no_discovery(
        "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"");
  }
  if (settings.get("discovery-token").empty() == has_endpoints) {
    return no_discovery("both --discovery-token and --discovery-endpoints must be set");
  }
  if (has_endpoints) {
    Parsed<DiscoveryOptions> options = read_register(settings, warnings);
    if (options) options->has_log = has_log;
    return options;
  }
  DiscoveryOptions options;
  const std::string_view service = settings.get("discovery-srv-name");
  if (!service.empty() && !has_dns) {
    // Without a domain or an initial cluster, the member would start a new cluster instead of joining the intended one.
    if (cluster.empty() && !has_log && settings.file.empty())
      return no_discovery("--discovery-srv-name needs --discovery-srv, which names the domain");
    warnings.emplace_back("--discovery-srv-name has no effect without --discovery-srv");
  }
  const char* const product = settings.program->is_etcd() ? "etcd" : "lockstep";
  if (has_dns) options.dns = DnsDiscovery{std::string(settings.get("discovery-srv")), std::string(service), product};
  return options;
}

std::string to_text(const DiscoveryOptions& options) {
  if (options.dns) return "discovers its cluster from the DNS SRV records of " + options.dns->domain;
  if (!options.registry) return "";
  std::string text = "discovers its cluster with the token " + options.registry->token + " at ";
  for (const io::Address& one : options.registry->endpoints) text += (text.ends_with(' ') ? "" : ",") + io::to_url(one);
  return text;
}

}  // namespace hosting
