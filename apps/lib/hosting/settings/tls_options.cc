#include "apps/lib/hosting/settings/tls_options.h"

#include <unistd.h>

#include <algorithm>
#include <set>
#include <utility>

#include "apps/lib/hosting/settings/values.h"
#include "core/base/assert.h"
#include "io/address.h"
#include "io/real/tls/suites.h"

namespace hosting::inline lockstep_internal {
namespace {

using TlsSettings = io::real::tls::Settings;

// The flag names for clients or for peers, and etcd's word for that side.
struct Names {
  std::string_view side;
  std::string_view prefix;  // the prefix of most flags
  std::string_view revocations;
  std::string_view host_names;
  std::string_view common_names;
};
constexpr Names kClients = {"client", "", "client-crl-file", "client-cert-allowed-hostname", "client-cert-allowed-cn"};
constexpr Names kMembers = {"peer", "peer-", "peer-crl-file", "peer-cert-allowed-hostname", "peer-cert-allowed-cn"};

std::unexpected<Refusal> tls_refusal(std::string text) { return refuse(ExitCode::failed, std::move(text)); }

bool is_on(const Settings& settings, std::string_view flag) { return parse_boolean(settings.get(flag)).value_or(false); }

// A stray comma in a flag adds no name. But a list of empty names alone must not become the empty list, which admits every certificate.
std::vector<std::string> names_of(const Settings& settings, std::string_view flag) {
  const std::vector<std::string> items = settings.list(flag);
  std::vector<std::string> names;
  std::set<std::string_view> seen;
  for (const std::string& item : items) {
    if (item.empty() && !settings.lists.contains(flag)) continue;
    if (seen.insert(item).second) names.push_back(item);
  }
  if (names.empty() && !items.empty()) names.emplace_back();
  return names;
}

std::string in_brackets(const std::vector<std::string>& names) {
  std::string text = "[";
  for (const std::string& name : names) text += (text.size() == 1 ? "" : " ") + name;
  return text + "]";
}

// Reads the TLS versions and cipher suites, which apply to both clients and peers.
Parsed<TlsSettings> read_common(const Settings& settings, bool needs_http2) {
  constexpr std::string_view k12 = "TLS1.2";
  constexpr std::string_view k13 = "TLS1.3";
  const std::string_view least = settings.get("tls-min-version").empty() ? k12 : settings.get("tls-min-version");
  const std::string_view most = settings.get("tls-max-version").empty() ? k13 : settings.get("tls-max-version");
  for (const std::string_view version : {least, most}) {
    if (version != k12 && version != k13)
      return tls_refusal("unexpected TLS version \"" + std::string(version) + "\" (must be one of: TLS1.2, TLS1.3)");
  }
  if (least > most) return tls_refusal("min version (TLS1.3) is greater than max version (TLS1.2)");
  TlsSettings common;
  common.allows_1_2 = least == k12;
  common.allows_1_3 = most == k13;
  const std::string_view suites = settings.get("cipher-suites");
  if (suites.empty()) return common;
  if (!common.allows_1_2) return tls_refusal("cipher suites cannot be configured when only TLS1.3 is enabled");
  for (const std::string& item : settings.list("cipher-suites")) {
    if (item.find(',') != std::string::npos) return tls_refusal("--cipher-suites: unexpected TLS cipher suite \"" + item + "\"");
  }
  base::Result<std::string> list = io::real::tls::parse_suites(suites, needs_http2);
  if (!list) return tls_refusal("--cipher-suites: " + list.error().detail);
  common.allows_1_2 = !list->empty();  // an empty list would allow the usual suites
  common.cipher_suites = std::move(*list);
  return common;
}

TlsSettings read_side(const Settings& settings, const Names& names, TlsSettings side) {
  const auto text = [&](std::string_view flag) { return std::string(settings.get(std::string(names.prefix) + std::string(flag))); };
  side.own = {text("cert-file"), text("key-file")};
  // No member dials a client URL, so only etcd's flags include that pair.
  if (settings.has_flag(std::string(names.prefix) + "client-cert-file"))
    side.dialling = {text("client-cert-file"), text("client-key-file")};
  side.trusted_ca_file = text("trusted-ca-file");
  side.demands_certificates = is_on(settings, std::string(names.prefix) + "client-cert-auth");
  side.revocation_file = settings.get(names.revocations);
  side.admission.host_names = names_of(settings, names.host_names);
  side.admission.common_names = names_of(settings, names.common_names);
  return side;
}

Parsed<bool> check_side(const TlsSettings& side) {
  if (!side.allows_1_2 && !side.allows_1_3)
    return tls_refusal("--cipher-suites names no suite that TLS1.2 can use, and --tls-max-version is TLS1.2");
  if (side.own.certificate_file.empty() != side.own.key_file.empty()) {
    return tls_refusal("KeyFile and CertFile must both be present[key: " + side.own.key_file + ", cert: " + side.own.certificate_file +
                       "]");
  }
  if (side.dialling.certificate_file.empty() != side.dialling.key_file.empty()) {
    return tls_refusal("ClientKeyFile and ClientCertFile must both be present or both absent: key: " + side.dialling.key_file +
                       ", cert: " + side.dialling.certificate_file + "]");
  }
  if (!side.admission.common_names.empty() && !side.admission.host_names.empty()) {
    return tls_refusal("AllowedCNs and AllowedHostnames are mutually exclusive (cns=" + in_brackets(side.admission.common_names) +
                       ", hostnames=" + in_brackets(side.admission.host_names) + ")");
  }
  return true;
}

// A member without an https peer listener may still connect to https peers that are added later. etcd then reads only its own certificate
// and the CA file, and with --peer-auto-tls not even those. The member uses the other files if they are readable, but never fails to start
// over them.
void drop_unusable(TlsSettings& side, bool is_self_signed, std::vector<std::string>& warnings) {
  const auto is_readable = [](const std::string& file) { return ::access(file.c_str(), R_OK) == 0; };
  const auto warn = [&warnings](const std::string& what) { warnings.push_back("ignoring " + what + ": no peer listener uses TLS"); };
  side.revocation_file.clear();  // only for accepted connections
  if (side.own.is_given()) return;
  const bool names_pair = side.dialling.is_given() || !side.dialling.key_file.empty();
  if (names_pair && !(is_readable(side.dialling.certificate_file) && is_readable(side.dialling.key_file))) {
    warn("--peer-client-cert-file and --peer-client-key-file, which cannot both be read");
    side.dialling = {};
  }
  if (is_self_signed && !side.trusted_ca_file.empty() && !is_readable(side.trusted_ca_file)) {
    warn("--peer-trusted-ca-file, which cannot be read");
    side.trusted_ca_file.clear();
  }
  if (!side.admission.common_names.empty() && !std::exchange(side.admission.host_names, {}).empty()) warn("--peer-cert-allowed-hostname");
}

bool restricts_callers(const TlsSettings& side) {
  return side.demands_certificates || !side.trusted_ca_file.empty() || !side.revocation_file.empty() ||
         !side.admission.common_names.empty() || !side.admission.host_names.empty();
}

bool is_secure(const io::Address& address) { return address.security != io::Security::none; }

// Excludes the metrics listeners.
std::vector<io::Address> addresses_of_clients(const node::Config& config) {
  std::vector<io::Address> all = config.listen_client;
  all.insert(all.end(), config.listen_http.begin(), config.listen_http.end());
  all.insert(all.end(), config.listen_interim.begin(), config.listen_interim.end());
  return all;
}

bool has_secure_member(const node::Config& config) {
  return std::any_of(config.initial_cluster.begin(), config.initial_cluster.end(), [](const node::InitialMember& member) {
    return std::any_of(member.peer_urls.begin(), member.peer_urls.end(),
                       [](const std::string& url) { return url.starts_with("https://"); });
  });
}

// Configures a self-signed certificate. Of the side's other settings, only the TLS versions and cipher suites are kept.
Parsed<SelfSigned> use_self_signed(const Settings& settings, const std::vector<io::Address>& listen, const std::string& directory,
                                   TlsSettings& side) {
  SelfSigned wanted{directory, {}, 0};
  constexpr std::uint64_t kYearsMax = 1000;
  wanted.years = static_cast<int>(std::min(parse_count(settings.get("self-signed-cert-validity")).value_or(0), kYearsMax));
  if (wanted.years == 0) return tls_refusal("selfSignedCertValidity is invalid,it should be greater than 0");
  for (const io::Address& address : listen) {
    const std::string host = io::is_unix_socket(address) ? "localhost" : address.host;
    if (std::find(wanted.hosts.begin(), wanted.hosts.end(), host) == wanted.hosts.end()) wanted.hosts.push_back(host);
  }
  TlsSettings own;
  own.own = {wanted.directory + "/cert.pem", wanted.directory + "/key.pem"};
  own.verifies_dialled = false;
  own.allows_1_2 = side.allows_1_2;
  own.allows_1_3 = side.allows_1_3;
  own.cipher_suites = side.cipher_suites;
  side = std::move(own);
  return wanted;
}

}  // namespace

Parsed<TlsOptions> read_tls(const Settings& settings, const node::Config& config, const std::string& data_directory,
                            std::vector<std::string>& warnings) {
  // With separate HTTP listeners, the others serve gRPC alone, and etcd accepts any suites for that.
  const std::vector<io::Address>& http = config.listen_http.empty() ? config.listen_client : config.listen_http;
  const Parsed<TlsSettings> common = read_common(settings, std::any_of(http.begin(), http.end(), &is_secure));
  if (!common) return std::unexpected(common.error());
  TlsOptions options;
  for (const bool is_for_clients : {true, false}) {
    const Names& names = is_for_clients ? kClients : kMembers;
    const std::vector<io::Address> listen = is_for_clients ? addresses_of_clients(config) : config.listen_peer;
    TlsSettings side = read_side(settings, names, *common);
    const bool has_secure_metrics = is_for_clients && std::any_of(config.listen_metrics.begin(), config.listen_metrics.end(), &is_secure);
    const bool is_wanted = has_secure_metrics || std::any_of(listen.begin(), listen.end(), &is_secure);
    const bool has_auto_tls = is_on(settings, std::string(names.prefix) + "auto-tls");
    if (has_auto_tls && (side.own.is_given() || !side.own.key_file.empty())) {
      warnings.push_back("ignoring " + std::string(names.side) + " auto TLS since certs given");
    } else if (has_auto_tls && is_wanted) {
      if (restricts_callers(side)) {
        warnings.push_back("--" + std::string(names.prefix) + "auto-tls: no " + std::string(names.side) +
                           " certificate is checked; ignoring the trusted CA, client cert auth, CRL and allowed names");
      }
      Parsed<SelfSigned> wanted = use_self_signed(settings, listen, data_directory + "/fixtures/" + std::string(names.side), side);
      if (!wanted) return std::unexpected(wanted.error());
      options.self_signed.push_back(std::move(*wanted));
    }
    if (!is_wanted && !is_for_clients) drop_unusable(side, has_auto_tls, warnings);
    const bool is_dialled = !is_for_clients && has_secure_member(config);
    const bool is_given = side.own.is_given() || !side.own.key_file.empty() || side.dialling.is_given() || !side.trusted_ca_file.empty();
    const bool is_used = is_wanted || is_dialled || (is_given && !is_for_clients);
    if (const Parsed<bool> checked = check_side(side); is_used && !checked) return std::unexpected(checked.error());
    for (const io::Address& address : listen) {
      if (is_secure(address) && !side.own.is_given()) {
        return is_for_clients
                   ? tls_refusal("TLS key/cert (--cert-file, --key-file) must be provided for client url " + io::to_url(address) +
                                 " with HTTPS scheme")
                   : tls_refusal("cannot listen on TLS for " + io::to_text(address) + ": KeyFile and CertFile are not presented");
      }
      if (is_secure(address)) continue;
      if (side.own.is_given()) {
        warnings.push_back("scheme is HTTP while key and cert files are present; ignoring key and cert files: " + io::to_url(address));
      }
      if (side.demands_certificates) {
        warnings.push_back("scheme is HTTP while --" + std::string(names.prefix) +
                           "client-cert-auth is enabled; ignoring client cert auth for this URL: " + io::to_url(address));
      }
    }
    if (has_secure_metrics && !side.own.is_given()) {
      return tls_refusal("client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
    }
    if (!is_used) continue;
    const bool has_names = !side.admission.common_names.empty() || !side.admission.host_names.empty();
    if (is_wanted && has_names && !side.demands_certificates && side.trusted_ca_file.empty()) {
      warnings.push_back("the allowed names for " + std::string(names.side) + " certificates are not enforced without --" +
                         std::string(names.prefix) + "trusted-ca-file");
    }
    if (has_secure_metrics) {
      options.monitors = side;
      options.monitors->checks_callers = side.verifies_dialled;
    }
    side.checks_callers = !is_for_clients && side.verifies_dialled && !is_on(settings, "peer-skip-client-san-verification");
    side.closes_at_expiry = is_for_clients && !settings.program->is_etcd();
    (is_for_clients ? options.clients : options.members) = std::move(side);
  }
  return options;
}

}  // namespace hosting
