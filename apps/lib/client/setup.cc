#include "apps/lib/client/setup.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "apps/lib/client/endpoint.h"
#include "io/real/tls/credentials.h"
#include "io/real/tls/settings.h"

namespace client::inline lockstep_internal {

namespace {

std::unexpected<base::Error> bad_option(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

base::Result<std::vector<io::Address>> read_endpoints(const lockstep::Client::Options& options, Verification verification) {
  if (options.endpoints.empty()) return bad_option("the client has no endpoints; give at least one, such as http://localhost:2379");
  if (options.cert_file.empty() != options.key_file.empty()) return bad_option("a client certificate and its key must be given together");
  const bool has_files = !options.ca_file.empty() || !options.cert_file.empty();
  std::vector<io::Address> addresses;
  for (const std::string& endpoint : options.endpoints) {
    const std::optional<io::Address> address = lockstep::parse_address(endpoint, has_files || verification == Verification::skipped);
    if (!address) {
      return bad_option("an endpoint must be https://HOST:PORT, http://HOST:PORT, HOST:PORT or a member's data directory, not \"" +
                        endpoint + "\"");
    }
    if (has_files && address->security == io::Security::none && !io::is_unix_socket(*address))
      return bad_option(endpoint + " would not use TLS although certificate files are given; write https://, or omit the files");
    addresses.push_back(*address);
  }
  return addresses;
}

}  // namespace

base::Result<Setup> set_up(const lockstep::Client::Options& options, Verification verification) {
  base::Result<std::vector<io::Address>> members = read_endpoints(options, verification);
  if (!members) return base::fail(members.error());
  std::shared_ptr<io::real::tls::Credentials> credentials;
  if (std::any_of(members->begin(), members->end(), [](const io::Address& member) { return member.security != io::Security::none; })) {
    credentials =
        std::make_shared<io::real::tls::Credentials>(io::real::tls::Settings{.own = {options.cert_file, options.key_file},
                                                                             .trusted_ca_file = options.ca_file,
                                                                             .verifies_dialled = verification == Verification::required});
    if (const base::Status checked = credentials->check(); !checked) return bad_option(checked.error().detail);
  }
  base::Result<std::unique_ptr<ClientWorld>> world = ClientWorld::make(std::move(credentials));
  if (!world) return base::fail(world.error());
  return Setup{std::move(*world), std::move(*members)};
}

}  // namespace client
