#include "apps/lib/hosting/daemon/service_program.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <ostream>
#include <string>
#include <vector>

#include "apps/lib/hosting/directory/data_directory_check.h"
#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/hosting/settings/config_file.h"
#include "apps/lib/hosting/settings/foreign_variables.h"
#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/hosting/settings/usage.h"
#include "io/real/test_directory.h"
#include "io/real/tls/issue.h"

namespace hosting {
namespace {

using Texts = std::vector<std::string>;

const ServiceProgram kQueued("queued", "jobs.Queue", 3, nullptr);

Parsed<Member> member_of(const Texts& arguments) {
  const Parsed<Settings> settings = parse_arguments(kQueued, arguments);
  if (!settings) return std::unexpected(settings.error());
  return kQueued.make_member(*settings, {"10.0.0.7", 0}, false);
}

// Returns the reason that queued does not start on the directory, or an empty string.
std::string directory_refusal(const std::string& path) {
  const Texts arguments = {"--data-dir=" + path};
  const auto looked = look_at_data_directory(parse_arguments(kQueued, arguments).value(), member_of(arguments).value());
  return looked ? "" : looked.error().detail;
}

TEST_CASE("without flags a service is a single member, named after the service, without a quota") {
  const Member member = member_of({}).value();
  CHECK_EQ(member.options.data_directory, "default.jobs.Queue");
  CHECK_EQ(member.config.initial_cluster_token, "jobs.Queue");
  REQUIRE_EQ(member.config.initial_cluster.size(), 1);
  CHECK_EQ(member.config.initial_cluster[0].peer_urls, Texts{"http://localhost:2380"});
  CHECK_EQ(member_of({"--quota-backend-bytes=0"}).value().config.quota_backend_bytes, 0);
  CHECK(member.options.warnings.empty());
  CHECK(kQueued.version_text().starts_with("jobs.Queue version 3\nlockstep "));
}

TEST_CASE("a service advertises what it listens on, unless a flag says otherwise") {
  const Member member =
      member_of({"--listen-client-urls=https://0.0.0.0:7", "--auto-tls", "--listen-peer-urls=http://127.0.0.2:8"}).value();
  CHECK_EQ(member.config.advertise_client_urls, Texts{"https://10.0.0.7:7"});
  CHECK_EQ(member.config.initial_cluster[0].peer_urls, Texts{"http://127.0.0.2:8"});
  CHECK_EQ(member_of({"--advertise-client-urls=http://a:1"}).value().config.advertise_client_urls, Texts{"http://a:1"});
}

TEST_CASE("a service has none of etcd's own flags, variables and keys") {
  for (const std::string flag : {"--max-txn-ops=1", "--snapshot-count=1", "--experimental-max-learners=2", "--vv", "--logger=zap"}) {
    CHECK(member_of({flag}).error().text.starts_with("flag provided but not defined"));
  }
  for (const Flag& flag : kQueued.flags()) {
    CAPTURE(flag.name);
    CHECK(flag.support == Support::used);
    CHECK((flag.help.find("etcd") == std::string_view::npos || flag.name == "discovery-endpoints"));
  }
  CHECK_EQ(help_text(kQueued).find("lockstepd"), std::string::npos);
  const Settings settings = add_environment(Settings(kQueued), Texts{"ETCD_NAME=a", "LOCKSTEP_DATA_DIR=b"}).value();
  CHECK_EQ(settings.get("name"), "default");
  CHECK_EQ(settings.get("data-dir"), "b");
  CHECK(settings.warnings.empty());
  CHECK_EQ(parse_config(kQueued, "enable-v2: true\n", "f.yml").error().text, "f.yml:1: unknown key enable-v2 has no effect; remove it");
}

TEST_CASE("a service warns of etcd's variables, and founds no cluster if they say to join one") {
  const Texts printed = {"ETCD_NAME=m4", "ETCD_INITIAL_CLUSTER_STATE=existing", "ETCD_DATA_DIR=", "ETCD_SERVICE_HOST=10.0.0.1"};
  const auto check = [](const Settings& settings, const Texts& environment, bool has_log) {
    const Parsed<Texts> warnings = check_foreign_variables(settings, environment, has_log);
    return warnings ? *warnings : Texts{"refused: " + warnings.error().text};
  };
  const Texts name_warning = {
      "environment variable ETCD_NAME is ignored; if it is meant for queued, write LOCKSTEP_ instead of ETCD_ in the variables' names"};
  CHECK(check(Settings(kQueued), printed, false).at(0).starts_with("refused: ETCD_INITIAL_CLUSTER_STATE says to join a cluster"));
  CHECK_EQ(check(Settings(kQueued), printed, true).size(), 2);
  CHECK_EQ(check(Settings(kQueued), Texts{"ETCD_NAME=m4", "ETCD_VERSION=3.5.0"}, false), name_warning);
  CHECK_EQ(check(parse_arguments(kQueued, Texts{"--initial-cluster-state=new"}).value(), printed, false), name_warning);

  const Texts renamed = {"LOCKSTEP_NAME=m4", "LOCKSTEP_INITIAL_CLUSTER_STATE=existing"};
  CHECK_EQ(check(add_environment(Settings(kQueued), renamed).value(), printed, false), Texts{});
  const Texts with_file = check(parse_config(kQueued, "name: m4\n", "f.yml").value(), printed, false);
  CHECK(with_file.at(0).find("put the settings into f.yml") != std::string::npos);
}

TEST_CASE("--admin-names needs verified client certificates") {
  const auto refusal = [](Texts arguments) {
    arguments.insert(arguments.begin(), "--admin-names=root");
    const Parsed<Member> member = member_of(arguments);
    return member ? "" : member.error().text;
  };
  const std::string https = "--listen-client-urls=https://127.0.0.1:7";
  CHECK(refusal({}).ends_with("also set --client-cert-auth and --trusted-ca-file"));
  CHECK(refusal({"--client-cert-auth", "--trusted-ca-file=ca"}).starts_with("--admin-names requires TLS"));
  CHECK(refusal({"--client-cert-auth", "--trusted-ca-file=ca", https, "--auto-tls"}).starts_with("--admin-names requires verified"));
  CHECK(refusal({"--admin-names=,"}).starts_with("--admin-names contains an empty name"));
  CHECK_EQ(refusal({"--client-cert-auth", "--trusted-ca-file=ca", https, "--cert-file=a", "--key-file=b"}), "");
}

// Returns an empty string if the arguments are accepted.
std::string refusal_of(const Texts& arguments) {
  const Parsed<Member> member = member_of(arguments);
  return member ? "" : member.error().text;
}

TEST_CASE("--enable-ui-rows needs only the JSON gateway") {
  CHECK_EQ(refusal_of({"--enable-ui-rows", "--enable-edit", "--listen-client-urls=http://0.0.0.0:7"}), "");
  CHECK_EQ(refusal_of({"--enable-ui-rows", "--enable-grpc-gateway=false"}), "--enable-ui-rows requires --enable-grpc-gateway");
}

TEST_CASE("the administration socket is in the data directory, and no other listener may take its path") {
  CHECK_EQ(member_of({"--data-dir=/data"}).value().config.admin_socket.value().host, "/data/admin.sock");
  CHECK(refusal_of({"--data-dir=/data/", "--listen-client-urls=unix:///data/admin.sock"}).contains("administration socket"));
}

TEST_CASE("a peer port beyond the loopback interface must tell members from all others") {
  CHECK_EQ(refusal_of({"--listen-peer-urls=http://127.0.0.2:8,http://[::1]:8"}), "");
  for (const std::string urls : {"http://0.0.0.0:8", "http://[::]:8", "http://127.0.0.1:8,http://192.0.2.1:8"}) {
    CHECK(refusal_of({"--listen-peer-urls=" + urls}).contains("--unsafe-no-peer-auth"));
    CHECK_EQ(refusal_of({"--listen-peer-urls=" + urls, "--unsafe-no-peer-auth"}), "");
  }
  Texts arguments = {"--listen-peer-urls=https://0.0.0.0:8", "--peer-auto-tls"};
  CHECK(refusal_of(arguments).contains("--peer-trusted-ca-file"));
  arguments = {arguments.front(), "--peer-cert-file=a", "--peer-key-file=b"};
  CHECK(refusal_of(arguments).contains("--peer-trusted-ca-file"));
  const io::real::TestDirectory directory;
  for (const std::string name : {"ca", "other"}) {
    const io::real::tls::Issued authority = io::real::tls::issue({.is_authority = true}, nullptr);
    REQUIRE(io::real::tls::save(authority, directory.path(name), directory.path("key")).has_value());
    if (name != "ca") continue;
    const io::real::tls::Issued intermediate = io::real::tls::issue({.is_authority = true}, &authority);
    REQUIRE(io::real::tls::save(intermediate, directory.path("intermediate"), directory.path("key")).has_value());
  }
  std::filesystem::copy_file(directory.path("ca"), directory.path("copy"));
  arguments.push_back("--peer-trusted-ca-file=" + directory.path("ca"));
  CHECK_EQ(refusal_of(arguments), "");

  arguments.insert(arguments.end(), {"--listen-client-urls=https://0.0.0.0:7", "--cert-file=a", "--key-file=b"});
  arguments.push_back("--trusted-ca-file=" + directory.path("other"));
  CHECK_EQ(refusal_of(arguments), "");
  arguments.back() = "--trusted-ca-file=" + directory.path("intermediate");
  CHECK(refusal_of(arguments).contains("--peer-cert-allowed-cn"));
  arguments.back() = "--trusted-ca-file=" + directory.path("copy");
  CHECK(refusal_of(arguments).contains("--peer-cert-allowed-cn"));
  arguments.emplace_back("--peer-cert-allowed-cn=queue");
  CHECK_EQ(refusal_of(arguments), "");
}

TEST_CASE("every value of every flag is accepted or refused with a message") {
  for (const Flag& flag : kQueued.flags()) {
    for (const char* const value : {"", "0", "-1", "true", "18446744073709551615", "-2562047h", ",", "\xFC", "http://[::]:0"}) {
      CAPTURE(flag.name);
      const Parsed<Member> member = member_of({"--" + std::string(flag.name) + "=" + value});
      CHECK((member || !member.error().text.empty()));
    }
  }
}

TEST_CASE("a service starts only on a new directory or on its own") {
  const io::real::TestDirectory root;
  const std::string path = root.path() + "/data";
  std::filesystem::create_directories(path + "/member/snap");
  CHECK(directory_refusal(path).find("belongs to etcd") != std::string::npos);
  std::filesystem::remove_all(path + "/member");
  std::ofstream(path + "/admin.sock").close();
  CHECK_EQ(directory_refusal(path), "");

  std::filesystem::create_directory(path + "/wal");
  CHECK(directory_refusal(path).find("belongs to lockstepd") != std::string::npos);
  const base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(path);
  REQUIRE(write_service_file(directory.value(), "jobs.Queue"));
  CHECK_EQ(directory_refusal(path), "");
  CHECK_FALSE(write_service_file(directory.value(), "kv.Store"));

  std::ofstream(path + "/service") << "kv.Store\n";
  CHECK(directory_refusal(path).find("belongs to the service kv.Store, but queued serves jobs.Queue") != std::string::npos);
}

}  // namespace
}  // namespace hosting
