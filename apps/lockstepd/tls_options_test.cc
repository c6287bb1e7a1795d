#include "apps/lib/hosting/settings/tls_options.h"

#include <doctest/doctest.h>

#include "apps/lockstepd/options.h"
#include "apps/lockstepd/program.h"

namespace lockstepd {
namespace {

Parsed<Options> options_of(const std::vector<std::string>& arguments) {
  Parsed<Settings> settings = parse_arguments(program(), arguments);
  if (!settings) return std::unexpected(settings.error());
  return make_options(*settings, "");
}

std::vector<std::string> with(std::vector<std::string> some, const std::vector<std::string>& more) {
  some.insert(some.end(), more.begin(), more.end());
  return some;
}

const std::vector<std::string> kSecure = {"--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://a:1",
                                          "--listen-peer-urls=https://127.0.0.1:2", "--initial-advertise-peer-urls=https://a:2"};
const std::vector<std::string> kFiles = {"--cert-file=c", "--key-file=k", "--peer-cert-file=pc", "--peer-key-file=pk"};

}  // namespace

TEST_CASE("clients and peers have separate certificates, and share the TLS versions") {
  const auto options =
      options_of(with(with(kSecure, kFiles), {"--trusted-ca-file=ca", "--client-crl-file=crl", "--client-cert-allowed-hostname=x,y,x",
                                              "--peer-cert-allowed-cn=m", "--peer-client-cert-auth", "--tls-min-version=TLS1.3"}));
  REQUIRE(options.has_value());
  REQUIRE(options->tls.clients.has_value());
  const io::real::tls::Settings& clients = *options->tls.clients;
  CHECK_EQ(clients.own.certificate_file, "c");
  CHECK_EQ(clients.trusted_ca_file, "ca");
  CHECK_EQ(clients.revocation_file, "crl");
  CHECK_EQ(clients.admission.host_names, std::vector<std::string>{"x", "y"});
  CHECK_FALSE(clients.checks_callers);
  REQUIRE(options->tls.members.has_value());
  const io::real::tls::Settings& members = *options->tls.members;
  CHECK_EQ(members.own.key_file, "pk");
  CHECK_EQ(members.admission.common_names, std::vector<std::string>{"m"});
  CHECK(members.demands_certificates);
  CHECK(members.checks_callers);
  for (const auto* const side : {&clients, &members}) CHECK_FALSE(side->allows_1_2);
  CHECK(options->warnings.empty());
}

TEST_CASE("a member without TLS flags uses no TLS, unless a peer has an https URL") {
  CHECK_FALSE(options_of({})->tls.clients.has_value());
  CHECK_FALSE(options_of({})->tls.members.has_value());
  CHECK(options_of({"--initial-cluster=default=http://localhost:2380,b=https://b:1"})->tls.members.has_value());
  const auto unused = options_of(kFiles);
  REQUIRE(unused.has_value());
  CHECK_EQ(unused->warnings.size(), 2);
  CHECK(unused->tls.members.has_value());  // for https peers that are added later
}

TEST_CASE("a member generates self-signed certificates unless it is given some") {
  const auto options =
      options_of(with(kSecure, {"--data-dir=d", "--auto-tls", "--peer-auto-tls", "--trusted-ca-file=ca", "--self-signed-cert-validity=2"}));
  REQUIRE(options.has_value());
  REQUIRE_EQ(options->tls.self_signed.size(), 2);
  CHECK_EQ(options->tls.self_signed[0].directory, "d/fixtures/client");
  CHECK_EQ(options->tls.self_signed[0].hosts, std::vector<std::string>{"127.0.0.1"});
  CHECK_EQ(options->tls.self_signed[0].years, 2);
  CHECK_EQ(options->tls.clients->trusted_ca_file, "");
  CHECK_FALSE(options->tls.members->verifies_dialled);
  const auto given = options_of(with(with(kSecure, kFiles), {"--auto-tls"}));
  REQUIRE(given.has_value());
  CHECK(given->tls.self_signed.empty());
  CHECK_EQ(given->warnings, std::vector<std::string>{"ignoring client auto TLS since certs given"});
}

TEST_CASE("a restriction is never lost without a warning") {
  const auto self_signed = options_of(with(kSecure, {"--auto-tls", "--peer-auto-tls", "--trusted-ca-file=ca"}));
  REQUIRE_EQ(self_signed->warnings.size(), 1);
  CHECK(self_signed->warnings[0].starts_with("--auto-tls: no client certificate is checked"));
  const auto commas = options_of(with(with(kSecure, kFiles), {"--peer-cert-allowed-cn=,"}));
  CHECK_EQ(commas->tls.members->admission.common_names, std::vector<std::string>{""});
  CHECK_EQ(commas->warnings.size(), 1);  // there is no CA
  // OpenSSL would take the empty list of TLS 1.2 suites for its default.
  CHECK_FALSE(options_of(with(kFiles, {"--cipher-suites=TLS_AES_256_GCM_SHA384"}))->tls.members->allows_1_2);
  CHECK_FALSE(options_of(with(kFiles, {"--cipher-suites=TLS_AES_256_GCM_SHA384", "--tls-max-version=TLS1.2"})).has_value());
}

TEST_CASE("http and https of one address share a port for clients") {
  const auto both =
      options_of(with(kFiles, {"--listen-client-urls=http://127.0.0.1:1,https://127.0.0.1:1", "--advertise-client-urls=https://a:1"}));
  REQUIRE(both.has_value());
  REQUIRE_EQ(both->config.listen_client.size(), 1);
  CHECK_EQ(both->config.listen_client[0].security, io::Security::clients_or_none);
  CHECK_FALSE(options_of(with(kFiles, {"--listen-peer-urls=http://127.0.0.1:1,https://127.0.0.1:1"})).has_value());
}

TEST_CASE("contradictory TLS settings are rejected with etcd's messages") {
  struct Case {
    std::vector<std::string> arguments;
    std::string_view says;
  };
  const Case cases[] = {
      {{}, "TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme"},
      {{"--cert-file=x"}, "KeyFile and CertFile must both be present[key: , cert: x]"},
      {with(kFiles, {"--client-key-file=x"}), "ClientKeyFile and ClientCertFile must both be present or both absent: key: x, cert: ]"},
      {{"--cert-file=c", "--key-file=k"}, "cannot listen on TLS for 127.0.0.1:2: KeyFile and CertFile are not presented"},
      {with(kFiles, {"--peer-cert-allowed-cn=a,b", "--peer-cert-allowed-hostname=c"}),
       "AllowedCNs and AllowedHostnames are mutually exclusive (cns=[a b], hostnames=[c])"},
      {with(kFiles, {"--tls-min-version=TLS1.1"}), "unexpected TLS version \"TLS1.1\" (must be one of: TLS1.2, TLS1.3)"},
      {with(kFiles, {"--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"}), "min version (TLS1.3) is greater than max version (TLS1.2)"},
      {with(kFiles, {"--cipher-suites=x"}), "unexpected TLS cipher suite \"x\""},
      {with(kFiles, {"--tls-min-version=TLS1.3", "--cipher-suites=TLS_AES_128_GCM_SHA256"}),
       "cipher suites cannot be configured when only TLS1.3 is enabled"},
      {{"--auto-tls", "--self-signed-cert-validity=0"}, "selfSignedCertValidity is invalid,it should be greater than 0"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.says);
    const auto options = options_of(with(kSecure, c.arguments));
    REQUIRE_FALSE(options.has_value());
    CHECK(options.error().exit_code == ExitCode::failed);
    CHECK_NE(options.error().text.find(c.says), std::string::npos);
  }
}

}  // namespace lockstepd
