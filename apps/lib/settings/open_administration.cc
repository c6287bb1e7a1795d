#include "apps/lib/settings/open_administration.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <vector>

#include "core/base/text.h"
#include "io/address.h"

namespace hosting::inline lockstep_internal {
namespace {

// The host of a listener is an IP address, `localhost`, or empty for all interfaces.
bool is_local_listener(const io::Address& address) {
  if (io::is_unix_socket(address) || address.host == "localhost" || address.host.starts_with("127.")) return true;
  in6_addr bytes{};
  if (::inet_pton(AF_INET6, address.host.c_str(), &bytes) != 1) return false;
  return IN6_IS_ADDR_LOOPBACK(&bytes) || (IN6_IS_ADDR_V4MAPPED(&bytes) && bytes.s6_addr[12] == 127);
}

bool requires_certificate(const io::Address& address, const TlsOptions& tls) {
  return address.security != io::Security::none && tls.clients &&
         (tls.clients->demands_certificates || !tls.clients->trusted_ca_file.empty());
}

// The rule is that of service::Callers. A service has credentials to redact exactly if it has an authenticator.
bool is_service_open(const Settings& settings) {
  return settings.get("admin-names").empty() && settings.program->make_redaction() == nullptr;
}

// A standby takes over the users of its source.
bool founds_cluster_without_users(const Settings& settings, const Member& member) {
  return !member.options.has_log && !member.config.is_joining && settings.get("standby-source").empty();
}

// The client URLs that other machines can reach, either those that require a certificate or those that do not.
std::string network_urls(const Member& member, bool with_certificate) {
  std::vector<std::string> urls;
  for (const std::vector<io::Address>* const listeners : {&member.config.listen_client, &member.config.listen_http}) {
    for (const io::Address& address : *listeners) {
      if (is_local_listener(address) || requires_certificate(address, member.options.tls) != with_certificate) continue;
      urls.push_back(io::to_url(address));
    }
  }
  return base::joined(urls);
}

std::string open_to(const std::string& clients, const std::string& urls) {
  return clients + " that reaches " + urls + " may change the cluster's members and download all data; ";
}

}  // namespace

std::optional<std::string> open_administration_warning(const Settings& settings, const Member& member, bool is_check) {
  if (settings.program->is_etcd())
    return is_check && founds_cluster_without_users(settings, member) ? no_authentication_warning(member) : std::nullopt;
  if (!is_service_open(settings)) return std::nullopt;
  const std::string remedy = "list the names in the operators' certificates in --admin-names";
  if (const std::string urls = network_urls(member, false); !urls.empty()) {
    return open_to("every client", urls) + "use https with --client-cert-auth and --trusted-ca-file, and " + remedy;
  }
  // A service's ordinary clients have certificates too, and should not be its administrators.
  const std::string urls = network_urls(member, true);
  if (urls.empty()) return std::nullopt;
  return open_to("every client with a certificate", urls) + "set --client-cert-auth, and " + remedy;
}

std::optional<std::string> no_authentication_warning(const Member& member) {
  const std::string urls = network_urls(member, false);
  if (urls.empty()) return std::nullopt;
  return open_to("every client", urls) + "enable authentication, or use only https, with --client-cert-auth and --trusted-ca-file";
}

}  // namespace hosting
