// A service refuses every setting that it would ignore, whether it is a flag, a variable or a key of the configuration file.
#include <doctest/doctest.h>

#include <fstream>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/daemon/service_program.h"
#include "apps/lib/hosting/settings/config_file.h"
#include "apps/lib/hosting/settings/options.h"
#include "core/base/text.h"
#include "io/real/test_directory.h"

namespace hosting {
namespace {

// Returns why a service does not start with these space-separated flags and variables, or an empty string.
std::string start_refusal(std::string_view flags, std::string_view variables = {}, bool is_replay = false) {
  const auto words_of = [](std::string_view text) {
    const std::vector<std::string_view> words = base::split_nonempty(text, ' ');
    return std::vector<std::string>(words.begin(), words.end());
  };
  const ServiceProgram program("queued", "jobs.Queue", 1, nullptr);
  Parsed<Settings> settings = parse_arguments(program, words_of(flags));
  if (settings) settings = add_environment(*settings, words_of(variables));
  if (settings) settings = with_config_file(*settings);
  if (!settings) return settings.error().text;
  const Parsed<Member> member = program.make_member(*settings, {}, is_replay);
  return member ? "" : member.error().text;
}

TEST_CASE("a service refuses a flag that has no effect, and starts once it has one") {
  struct Case {
    std::string others;
    std::string flag;
    std::string remedy;
  };
  const std::string https = "--listen-client-urls=https://127.0.0.1:7 ";
  const std::string files = "--cert-file=a --key-file=b ";
  const std::string peer_https = "--listen-peer-urls=https://127.0.0.1:8 ";
  const std::string peer_files = "--peer-cert-file=a --peer-key-file=b ";
  const std::string discovery = "--discovery-token=t --discovery-endpoints=http://127.0.0.1:9 ";
  const std::vector<Case> cases = {
      {"", "--trusted-ca-file=ca", https + files},
      {"", "--client-cert-auth", https + files},
      {"--key-file=b", "--cert-file=a", https},
      {"", "--auto-tls", https},
      {https + files, "--auto-tls", "--cert-file= --key-file="},
      {https + "--auto-tls", "--trusted-ca-file=ca", "--auto-tls=false " + files},
      {https + files, "--client-cert-allowed-cn=ann", "--trusted-ca-file=ca"},
      {https + files, "--client-crl-file=crl", "--trusted-ca-file=ca"},
      {peer_files, "--peer-client-cert-auth", peer_https},
      {"", "--peer-auto-tls", peer_https},
      {peer_https + "--peer-auto-tls", "--peer-trusted-ca-file=ca", "--peer-auto-tls=false " + peer_files},
      {peer_https + peer_files, "--peer-cert-allowed-cn=queue", "--peer-trusted-ca-file=ca"},
      {"", "--tls-min-version=TLS1.3", https + files},
      {https + files, "--self-signed-cert-validity=2", peer_https + "--peer-auto-tls"},
      {"", "--discovery-dial-timeout=9s", discovery},
      {discovery, "--discovery-user=ann", "--discovery-password=secret"},
      {discovery, "--discovery-cacert=ca", "--discovery-endpoints=https://127.0.0.1:9"},
      {"", "--flight-recorder-renew", "--flight-recorder-bytes=1MiB"},
      {"--flight-recorder-bytes=1MiB", "--flight-recorder-renew-interval=1h", "--flight-recorder-renew"},
      {"--log-outputs=log", "--log-rotation-config-json={}", "--enable-log-rotation"},
      {"", "--distributed-tracing-sampling-rate=5", "--enable-distributed-tracing"},
      {"", "--metrics=extensiv", "--metrics=basic"},
      {"", "--grpc-keepalive-min-time=0", "--grpc-keepalive-min-time=1ms"},
  };
  for (const Case& one : cases) {
    const std::string flags = one.others + " " + one.flag;
    CAPTURE(flags);
    CHECK(start_refusal(flags).starts_with(one.flag.substr(0, one.flag.find('=')) + " has no effect"));
    CHECK_EQ(start_refusal(flags + " " + one.remedy), "");
    CHECK_EQ(start_refusal(flags, {}, /*is_replay=*/true), "");  // an earlier build may have recorded it
  }
}

TEST_CASE("a service accepts defaults that are spelled out, and each step of enabling TLS on a running cluster") {
  CHECK_EQ(start_refusal("--client-cert-auth=false --trusted-ca-file= --tls-min-version=TLS1.2 --discovery-dial-timeout=2000ms"), "");
  CHECK_EQ(start_refusal("--peer-cert-file=a --peer-key-file=b --peer-trusted-ca-file=ca"), "");
  CHECK_EQ(start_refusal("--listen-client-urls=http://127.0.0.1:7,https://127.0.0.1:7 --cert-file=a --key-file=b --trusted-ca-file=ca"),
           "");
}

TEST_CASE("a service refuses an unknown variable without showing its value, unless the variable is another program's") {
  CHECK_EQ(start_refusal("", "LOCKSTEP_TRUSTED_CA_FLIE=ca"),
           "unknown environment variable LOCKSTEP_TRUSTED_CA_FLIE has no effect; did you mean LOCKSTEP_TRUSTED_CA_FILE?");
  CHECK_EQ(start_refusal("", "LOCKSTEP_TOKEN=secret"), "unknown environment variable LOCKSTEP_TOKEN has no effect; unset or rename it");
  CHECK_EQ(start_refusal("", "LOCKSTEP_UNSET= LOCKSTEP_PYTHON=python3 LOCKSTEP_TEST_MINUTES=5 LOCKSTEP_VERSION=1"), "");
  CHECK_EQ(start_refusal("", "LOCKSTEP_SERVICE_HOST=a LOCKSTEP_PORT=a LOCKSTEP_DB_SERVICE_PORT_GRPC=1 LOCKSTEP_DB_PORT_2379_TCP_ADDR=a"),
           "");
}

TEST_CASE("a service refuses what its configuration file would ignore or override") {
  const io::real::TestDirectory directory;
  const std::string path = directory.path() + "/member.yaml";
  const auto refusal = [&path](std::string_view file, const std::string& flags = {}, std::string_view variables = {}) {
    std::ofstream(path) << file;
    const std::string text = start_refusal("--config-file=" + path + " " + flags, variables);
    return text.starts_with(path) ? text.substr(path.size()) : text;
  };
  CHECK_EQ(refusal("name: a\n", "--check"), "");
  CHECK_EQ(refusal("x-common: &common\n  name: a\n<<: *common\nname: b\n"), "");
  CHECK_EQ(refusal("client-transport-security:\n  trusted-ca-flie: ca\n"),
           ":2: unknown key trusted-ca-flie has no effect; did you mean trusted-ca-file?");
  CHECK_EQ(refusal("name: a\nname: b\n"), ":2: name appears twice; this value overrides the one on line 1; remove one of them");
  CHECK(refusal("name: a\n---\nmemory-limit: 1G\n").contains("a second YAML document starts here"));
  CHECK(refusal("name: a\n", "--client-cert-auth").ends_with("have no effect: --client-cert-auth; move them into the file"));
  CHECK(refusal("name: a\n", "", "LOCKSTEP_DATA_DIR=b").ends_with("have no effect: --data-dir; move them into the file"));
}

TEST_CASE("a service refuses log rotation that it would ignore") {
  CHECK(start_refusal(R"(--log-outputs=log --enable-log-rotation --log-rotation-config-json={"maxsiz":1})").contains("unknown key maxsiz"));
  CHECK(start_refusal("--log-outputs=stderr,stdout --enable-log-rotation").contains("requires a single file path"));
}

}  // namespace
}  // namespace hosting
