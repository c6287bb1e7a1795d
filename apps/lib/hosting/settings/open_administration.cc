#include "apps/lib/hosting/settings/open_administration.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <vector>

#include "core/base/text.h"
#include "io/address.h"
#include "io/real/tls/pem.h"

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

// A standby takes over the users of its source.
bool founds_cluster_without_users(const Settings& settings, const Member& member) {
  return !member.options.has_log && !member.config.is_joining && settings.get("standby-source").empty();
}

// Whether a CA of the peers has the key of a CA of the clients, as a renewed certificate does, or has signed one. A file that cannot be
// read stops the start later, with its own error.
bool vouches_for(const std::string& peers_file, const std::string& clients_file) {
  const auto of_peers = io::real::tls::read_certificates(peers_file);
  const auto of_clients = io::real::tls::read_certificates(clients_file);
  if (!of_peers || !of_clients) return false;
  const auto vouches = [](const io::real::tls::X509Ptr& peers, const io::real::tls::X509Ptr& clients) {
    return X509_PUBKEY_eq(X509_get_X509_PUBKEY(peers.get()), X509_get_X509_PUBKEY(clients.get())) == 1 ||
           X509_verify(clients.get(), X509_get0_pubkey(peers.get())) == 1;
  };
  return std::ranges::find_first_of(*of_peers, *of_clients, vouches) != of_peers->end();
}

// Whether the CA of the peers also issues the certificates of ordinary clients, and no name tells the two apart.
bool admits_clients_as_peers(const TlsOptions& tls) {
  const auto& admission = tls.members->admission;
  if (!admission.common_names.empty() || !admission.host_names.empty()) return false;
  if (!tls.clients || tls.clients->trusted_ca_file.empty()) return false;
  return vouches_for(tls.members->trusted_ca_file, tls.clients->trusted_ca_file);
}

}  // namespace

Parsed<bool> check_peer_authentication(const Settings& settings, const Member& member) {
  if (boolean_of(settings, "unsafe-no-peer-auth")) return true;
  const TlsOptions& tls = member.options.tls;
  for (const io::Address& address : member.config.listen_peer) {
    if (is_local_listener(address)) continue;
    const std::string danger = " that reaches " + io::to_url(address) + " could change the cluster's members and read all data; ";
    if (address.security == io::Security::none || !tls.members || tls.members->trusted_ca_file.empty()) {
      return refuse(ExitCode::failed, "--listen-peer-urls: every machine" + danger +
                                          "use https with --peer-cert-file, --peer-key-file and --peer-trusted-ca-file, or set "
                                          "--unsafe-no-peer-auth if a firewall admits only members");
    }
    if (admits_clients_as_peers(tls)) {
      return refuse(ExitCode::failed, "--peer-trusted-ca-file has the CA of the clients or its issuer, so every client" + danger +
                                          "name the members' certificates with --peer-cert-allowed-cn or --peer-cert-allowed-hostname, "
                                          "or give the peers a CA of their own");
    }
  }
  return true;
}

std::optional<std::string> open_administration_warning(const Settings& settings, const Member& member) {
  return settings.program->is_etcd() && founds_cluster_without_users(settings, member) ? no_authentication_warning(member) : std::nullopt;
}

std::optional<std::string> no_authentication_warning(const Member& member) {
  std::vector<std::string> urls;
  for (const std::vector<io::Address>* const listeners : {&member.config.listen_client, &member.config.listen_http}) {
    for (const io::Address& address : *listeners) {
      if (!is_local_listener(address) && !requires_certificate(address, member.options.tls)) urls.push_back(io::to_url(address));
    }
  }
  if (urls.empty()) return std::nullopt;
  return "every client that reaches " + base::joined(urls) +
         " may change the cluster's members and download all data; enable authentication, or use only https, with --client-cert-auth and "
         "--trusted-ca-file";
}

}  // namespace hosting
