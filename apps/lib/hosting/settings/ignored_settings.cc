#include "apps/lib/hosting/settings/ignored_settings.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/format.h"
#include "io/address.h"

namespace hosting::inline lockstep_internal {
namespace {

// These flags have an effect only if a condition is met.
struct Precondition {
  std::vector<std::string_view> flags;
  bool is_met = false;
  std::string_view otherwise;  // completes "--flag has no effect "
};

bool is_changed(const Settings& settings, std::string_view flag) {
  const std::string_view value = settings.get(flag);
  return !value.empty() && !is_default(*settings.program->find_flag(flag), value);
}

bool has_tls_listener(const std::vector<io::Address>& addresses) {
  return std::ranges::any_of(addresses, [](const io::Address& address) { return address.security != io::Security::none; });
}

std::vector<Precondition> client_tls_preconditions(const Settings& settings, const node::Config& config) {
  const bool has_listener =
      has_tls_listener(config.listen_client) || has_tls_listener(config.listen_http) || has_tls_listener(config.listen_metrics);
  const std::vector<std::string_view> filters = {"client-crl-file", "client-cert-allowed-cn", "client-cert-allowed-hostname"};
  std::vector<std::string_view> files_and_checks = {"client-cert-auth", "trusted-ca-file", "cert-file", "key-file"};
  files_and_checks.append_range(filters);
  constexpr std::string_view kWithoutListener = "without an https URL in --listen-client-urls; add one";

  return {
      {files_and_checks, has_listener, kWithoutListener},
      {{"auto-tls"}, has_listener, kWithoutListener},
      {{"auto-tls"}, !is_changed(settings, "cert-file"), "with --cert-file; remove that"},
      {files_and_checks, !is_changed(settings, "auto-tls"), "with --auto-tls; replace that with --cert-file and --key-file"},
      {filters, is_changed(settings, "trusted-ca-file") || is_changed(settings, "client-cert-auth"), "without --trusted-ca-file; set that"},
  };
}

// A member without a TLS listener still uses its certificate and the CA file to dial https peers, as it must while a cluster enables TLS.
std::vector<Precondition> peer_tls_preconditions(const Settings& settings, const node::Config& config) {
  const bool has_listener = has_tls_listener(config.listen_peer);
  const bool demands_certificates = is_changed(settings, "peer-trusted-ca-file") || is_changed(settings, "peer-client-cert-auth");
  const std::vector<std::string_view> filters = {"peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname"};
  constexpr std::string_view kWithoutListener = "without an https URL in --listen-peer-urls; add one";
  constexpr std::string_view kWithAutoTls = "with --peer-auto-tls; replace that with --peer-cert-file and --peer-key-file";
  const bool has_own_files = !is_changed(settings, "peer-auto-tls");

  return {
      {{"peer-client-cert-auth", "peer-auto-tls"}, has_listener, kWithoutListener},
      {filters, has_listener, kWithoutListener},
      {{"peer-auto-tls"}, !is_changed(settings, "peer-cert-file"), "with --peer-cert-file; remove that"},
      {{"peer-client-cert-auth", "peer-trusted-ca-file", "peer-client-cert-file", "peer-client-key-file"}, has_own_files, kWithAutoTls},
      {filters, has_own_files, kWithAutoTls},
      {filters, demands_certificates, "without --peer-trusted-ca-file; set that"},
  };
}

std::vector<Precondition> discovery_preconditions(const Settings& settings, const DiscoveryOptions& discovery) {
  return {
      {{"discovery-srv-name"}, is_changed(settings, "discovery-srv"), "without --discovery-srv; set that"},
      {{"discovery-dial-timeout", "discovery-request-timeout", "discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-user",
        "discovery-password"},
       discovery.registry.has_value(),
       "without --discovery-endpoints; set that"},
      {{"discovery-cert", "discovery-key", "discovery-cacert", "discovery-insecure-transport", "discovery-insecure-skip-tls-verify"},
       discovery.registry_tls.has_value(),
       "without an https URL in --discovery-endpoints; add one"},
      {{"discovery-user"}, is_changed(settings, "discovery-password"), "without --discovery-password; set that"},
      {{"discovery-password"}, is_changed(settings, "discovery-user"), "without --discovery-user; set that"},
  };
}

std::vector<Precondition> other_preconditions(const Settings& settings, const ProcessOptions& options) {
  const auto is_positive = [&settings](std::string_view flag) { return duration_of(settings, flag) > base::Duration(); };
  constexpr std::string_view kNotPositive = "unless it is positive; raise it";

  return {
      {{"tls-min-version", "tls-max-version", "cipher-suites"},
       options.tls.clients || options.tls.members,
       "without an https URL to listen on; add one"},
      {{"self-signed-cert-validity"}, !options.tls.self_signed.empty(), "without --auto-tls or --peer-auto-tls; set one of them"},
      {{"flight-recorder-dir", "flight-recorder-renew"}, options.flight_bytes > 0, "without --flight-recorder-bytes; set that"},
      {{"flight-recorder-renew-interval", "flight-recorder-renew-without-quorum"},
       is_changed(settings, "flight-recorder-renew"),
       "without --flight-recorder-renew; set that"},
      {{"log-rotation-config-json"}, is_changed(settings, "enable-log-rotation"), "without --enable-log-rotation; set that"},
      {{"distributed-tracing-address", "distributed-tracing-service-name", "distributed-tracing-instance-id",
        "distributed-tracing-sampling-rate"},
       is_changed(settings, "enable-distributed-tracing"),
       "without --enable-distributed-tracing; set that"},
      {{"metrics"}, settings.get("metrics") == "basic", "unless it is basic or extensive; correct it"},
      {{"grpc-keepalive-min-time"}, is_positive("grpc-keepalive-min-time"), kNotPositive},
      {{"grpc-keepalive-interval"}, is_positive("grpc-keepalive-interval"), kNotPositive},
      {{"grpc-keepalive-timeout"}, is_positive("grpc-keepalive-timeout"), kNotPositive},
  };
}

}  // namespace

Parsed<bool> refuse_ignored_settings(const Settings& settings, const Member& member) {
  std::vector<Precondition> preconditions = client_tls_preconditions(settings, member.config);
  preconditions.append_range(peer_tls_preconditions(settings, member.config));
  preconditions.append_range(discovery_preconditions(settings, member.options.discovery));
  preconditions.append_range(other_preconditions(settings, member.options));

  for (const Precondition& precondition : preconditions) {
    if (precondition.is_met) continue;
    for (const std::string_view flag : precondition.flags) {
      if (!is_changed(settings, flag)) continue;
      return refuse(ExitCode::failed, base::format("--{} has no effect {}, or remove --{}", flag, precondition.otherwise, flag));
    }
  }
  return true;
}

}  // namespace hosting
