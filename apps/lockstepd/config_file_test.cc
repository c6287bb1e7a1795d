// Configuration files as people write and save them. Each yields the settings of the clean file, or one error that names file, line and
// cause.
#include "apps/lib/hosting/settings/config_file.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lockstepd/options.h"
#include "apps/lockstepd/program.h"

namespace lockstepd {

namespace {

constexpr std::string_view kClean =
    "name: first\n"
    "data-dir: /var/lib/first\n"
    "heartbeat-interval: 200\n"
    "election-timeout: 2000\n"
    "strict-reconfig-check: false\n"
    "grpc-keepalive-min-time: 7000000000\n"
    "listen-client-urls: http://127.0.0.1:2379,http://127.0.0.1:4001\n"
    "peer-transport-security:\n"
    "  allowed-hostname: [a.example, b.example]\n"
    "  client-cert-auth: true\n";

// Returns the settings as flags, or `!` and the error.
std::string said_by(std::string_view bytes) {
  const Parsed<Settings> settings = parse_config(program(), bytes, "f.yml");
  if (!settings) return "!" + settings.error().text;
  std::string all;
  for (const auto& [name, value] : settings->values) all.append("--").append(name).append("=").append(value).append(" ");
  return all;
}

std::string warnings_of(std::string_view bytes) {
  const Parsed<Settings> settings = parse_config(program(), bytes, "f.yml");
  REQUIRE(settings.has_value());
  std::string all;
  for (const std::string& warning : settings->warnings) all += warning + "\n";
  return all;
}

std::string changed(std::string text, std::string_view old, std::string_view replacement) {
  for (std::size_t at = 0; (at = text.find(old, at)) != std::string::npos; at += replacement.size())
    text.replace(at, old.size(), replacement);
  return text;
}

std::string as_utf16(std::string_view text, bool is_little, bool has_mark) {
  std::string out;
  const auto put = [&](char high, char low) {
    out.push_back(is_little ? low : high);
    out.push_back(is_little ? high : low);
  };
  if (has_mark) put('\xFE', '\xFF');
  for (const char c : text) put('\0', c);
  return out;
}

}  // namespace

TEST_CASE("a file sets the same values as flags") {
  CHECK_EQ(said_by(kClean),
           "--data-dir=/var/lib/first --election-timeout=2000 --grpc-keepalive-min-time=7000000000ns --heartbeat-interval=200 "
           "--listen-client-urls=http://127.0.0.1:2379,http://127.0.0.1:4001 --name=first --peer-cert-allowed-hostname=a.example,b.example "
           "--peer-client-cert-auth=true --strict-reconfig-check=false ");
  CHECK_EQ(warnings_of(kClean), "");
  CHECK_EQ(said_by(""), "");
  CHECK_EQ(said_by("# nothing is set\n---\n"), "");
  CHECK_EQ(warnings_of("# nothing is set\n"), "f.yml has no settings, so all of them have their defaults\n");
}

TEST_CASE("other spellings and encodings of a file mean the same") {
  const std::string clean(kClean);
  const std::string variants[] = {
      "\xEF\xBB\xBF" + clean,
      "\xEF\xBB\xBF\xEF\xBB\xBF" + clean,
      changed(clean, "\n", "\r\n"),
      changed(clean, "\n", "\r"),
      changed(clean, "\n", "  \n"),
      changed(clean, "\n", "\t\n"),
      changed(clean, "\n", "\n\n"),
      changed(clean, "\n", "   # a word\n"),
      changed(clean, ": ", ":\t"),
      changed(clean, ": ", ":   "),
      changed(clean, ": ", " : "),
      changed(clean, "  ", "\t"),
      changed(clean, "  ", "        "),
      changed(clean, ": first", ": 'first'"),
      changed(clean, ": first", ": \"first\""),
      changed(clean, ": true", ": True"),
      changed(clean, ": true", ": yes"),
      changed(clean, ": true", ": on"),
      changed(clean, ": true", ": 'true'"),
      changed(clean, ": false", ": NO"),
      changed(clean, ": 200\n", ": \"200\"\n"),
      changed(clean, ": 200\n", ": 200.0\n"),
      changed(clean, "[a.example, b.example]", "[ a.example, b.example, ]"),
      changed(clean, "[a.example, b.example]", "a.example,b.example"),
      changed(clean, "[a.example, b.example]", "\n  - a.example\n  - b.example"),
      changed(clean, "http://127.0.0.1:2379,http://127.0.0.1:4001", "[http://127.0.0.1:2379, http://127.0.0.1:4001]"),
      changed(clean, "http://127.0.0.1:2379,http://127.0.0.1:4001", ">-\n  http://127.0.0.1:2379,http://127.0.0.1:4001"),
      changed(clean, "name", "Name"),
      changed(clean, "data-dir", "DATA-DIR"),
      changed(clean, "peer-transport", "Peer-Transport"),
      "---\n" + clean + "...\n",
      clean + "wal-dir:\ncors: ''\nclient-transport-security:\n",
      clean + "client-transport-security: {cert-file:, key-file:}\n",
      clean.substr(0, clean.size() - 1),
      as_utf16(clean, true, true),
      as_utf16(clean, false, true),
      R"({"name": "first", "data-dir": "/var/lib/first", "heartbeat-interval": 200, "election-timeout": 2000, "strict-reconfig-check": false,
          "grpc-keepalive-min-time": 7000000000, "listen-client-urls": "http:\/\/127.0.0.1:2379,http://127.0.0.1:4001",
          "peer-transport-security": {"allowed-hostname": ["a.example", "b.example"], "client-cert-auth": true,},})",
      "{\n\t\"name\": \"first\",\n\t\"data-dir\": \"/var/lib/first\",\n\t\"heartbeat-interval\": 200,\n\t\"election-timeout\": 2000,\n"
      "\t\"strict-reconfig-check\": false,\n\t\"grpc-keepalive-min-time\": 7000000000,\n"
      "\t\"listen-client-urls\": \"http://127.0.0.1:2379,http://127.0.0.1:4001\",\n"
      "\t\"peer-transport-security\": {\n\t\t\"allowed-hostname\": [\"a.example\", \"b.example\"],\n\t\t\"client-cert-auth\": true\n\t}\n}\n",
  };
  for (const std::string& variant : variants) {
    CAPTURE(variant);
    CHECK_EQ(said_by(variant), said_by(kClean));
    CHECK_EQ(warnings_of(variant), "");
  }
}

TEST_CASE("a syntax error is reported with its line") {
  struct Case {
    std::string_view text, says;
  };
  const Case cases[] = {
      {"name:first\n", "f.yml:1: expected a map of settings; add a space after the colon"},
      {"name: a\ndata-dir:/b\nlog-level: info\n", "add a space after the colon"},
      {"ETCD_NAME=\"first\"\n", "f.yml:1: expected a map of settings; write `key: value`; KEY=value lines belong in an environment file"},
      {"name: a\nheartbeat-interval: fast\n",
       "f.yml:2: invalid value \"fast\" for heartbeat-interval: parse error, expected a whole number"},
      {"heartbeat-interval: 100ms\n", "f.yml:1: invalid value \"100ms\""},
      {"client-cert-auth: maybe\nclient-transport-security:\n  client-cert-auth: maybe\n", "f.yml:3: invalid value \"maybe\""},
      {"heartbeat-interval: [1, 2]\n", "f.yml:1: heartbeat-interval takes a single value after the colon"},
      {"name:\n  first: 1\n", "f.yml:2: first is indented under name, which takes a single value after the colon"},
      {"name: {}\n", "f.yml:1: name takes a single value after the colon"},
      {"client-transport-security:\n  key-file:\n\tclient-cert-auth: true\n", "f.yml:3: client-cert-auth is indented under key-file"},
      {"log-outputs: [[a]]\n", "f.yml:1: log-outputs must be a list of strings"},
      {"client-transport-security: yes\n", "f.yml:1: client-transport-security must be a map; indent its keys below it"},
      {"data-dir: a\nname: 'first\nlog-level: info\n", "f.yml:2: the quoted string that starts here is not closed"},
      {"name: \"first\nlog-level: \\\"info\n", "f.yml:1: the quoted string that starts here is not closed"},
      {"name: \"first\" member\n", "f.yml:1"},
      {"a: 1\n---\nclient-transport-security: {client-cert-auth: true}\n", "f.yml:3: a second YAML document starts here"},
      {"  name: a\npeer-transport-security:\n  trusted-ca-file: ca\n", "f.yml:2: a second YAML document starts here"},
      {R"({"name": "a"}, "client-transport-security": {"client-cert-auth": true}})", "f.yml:1: a second YAML document starts here"},
      {"peer-transport-security: {trusted-ca-file: ca}\npeer-transport-security: {cert-file: c}\n",
       "f.yml:1: trusted-ca-file has no effect, since line 2 replaces all of peer-transport-security; join the two maps"},
      {"peer-transport-security:\n  allowed-cn: Doe, John\n", "f.yml:2: allowed-cn could be one name or several"},
      {"ClientTLSInfo: {AllowedCN: a}\n", "f.yml:1: AllowedCN is not supported"},
      {"a: &a {<<: *a}\n", "f.yml:1: the anchor &a contains itself"},
      {"name: *a\n", "f.yml:1: *a needs an anchor &a before it"},
      {"name: a\n<<: b\n", "f.yml:2: << needs a map, or a list of maps"},
      {"data-dir: \"a\\0b\"\n", "f.yml:1: invalid value for data-dir: it contains a NUL character"},
      {"name: a\ndata-dir: \x01\n", "f.yml:2: control characters are not allowed"},
      {"name: \"\\ud83d\"\n", "f.yml:1: found invalid Unicode character escape code"},
      {"name: \xED\xA0\xBD\n", "f.yml:1: the text is not valid UTF-8"},
      {"max-txn-ops: 1.5\n", "f.yml:1: invalid value \"1.5\""},
      {"max-txn-ops: 1e20\n", "f.yml:1: invalid value \"1e20\""},
      {"quota-backend-bytes: -inf\n", "f.yml:1: invalid value \"-inf\""},
      {"peer-transport-security:\n  cert-file: a\n\tkey-file: b\n", "indent with spaces, not tabs"},
      {"name: caf\xE9\n", "f.yml:1: the text is not valid UTF-8; save the file as UTF-8"},
      {std::string_view("name: a\nb\0c", 11), "f.yml:2: the text is not valid UTF-8"},
      {"listen-peer-urls: ftp://a:1\n", "f.yml:1: invalid value"},
      {"a: &a [*a, *a]\n", "f.yml:1"},
      {"```yaml\nname: a\n```\n", "remove the Markdown code fence"},
      {"{\n  // the name\n  \"name\": \"a\"\n}\n", "begin a comment with #"},
      {"// the member\n{\n  \"name\": \"a\"\n}\n", "begin a comment with #"},
      {"- name: a\n", "f.yml:1: expected a map of settings"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.text);
    const std::string said = said_by(c.text);
    CAPTURE(said);
    CHECK(said.starts_with("!f.yml:"));
    CHECK(said.find(c.says) != std::string::npos);
  }
}

TEST_CASE("aliases that expand exponentially are rejected") {
  std::string text = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n";
  for (int i = 1; i < 9; ++i) {
    const std::string before = "*a" + std::to_string(i - 1);
    text += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [" + before;
    for (int j = 0; j < 9; ++j) text += ", " + before;
    text += "]\n";
  }
  CHECK(said_by(text).find("the configuration is too large or too deeply nested") != std::string::npos);
}

TEST_CASE("files that would take much time or memory are refused") {
  const auto times = [](std::size_t count, std::string_view part) {
    std::string text;
    while (count-- > 0) text += part;
    return text;
  };
  std::string chain = "a0: &a0 x\n";
  for (int i = 1; i < 200; ++i) chain += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [*a" + std::to_string(i - 1) + "]\n";
  const std::string large(100'000, 'x');
  const std::string texts[] = {
      times(100'000, "["),
      times(100'000, "- "),
      times(50'000, "{a: "),
      chain,
      "a: &a " + large + "\nlog-outputs: [" + times(1000, "*a,") + "]\n",
      "a: &a {" + times(300, "b: 1,") + "}\n" + times(300, "<<: *a\n"),
      "%TAG !e! " + large + "\n---\na: [" + times(1000, "!e!a b,") + "]\n",
      times(1000, "%TAG !e! a\n"),
  };
  for (const std::string& text : texts)
    CHECK(said_by(text).find("the configuration is too large or too deeply nested") != std::string::npos);
  CHECK(said_by("host-whitelist: " + times(1001, "a,") + "\n").ends_with("it has more than 1000 items"));
}

TEST_CASE("what follows the first document is ignored with a warning, as etcd ignores it") {
  for (const std::string_view text : {"{\"name\": \"a\"},\n", "name: a\n---\nname: b\n", "name: a\n---\n---\n[\n", "{name: a}}"}) {
    CAPTURE(text);
    CHECK_EQ(said_by(text), "--name=a ");
    CHECK(warnings_of(text).find("only the first one is read") != std::string::npos);
  }
  CHECK(parse_config(program(), "name: a\n---\nname: b\n", "f.yml")->has_unknown_keys);
  CHECK_EQ(warnings_of("name: a\n---\n# nothing\n---\n"), "");
}

TEST_CASE("a file in another encoding is refused") {
  for (const bool is_little : {true, false})
    CHECK_EQ(said_by(as_utf16(kClean, is_little, false)), "!f.yml:1: the text is not valid UTF-8; save the file as UTF-8");
  CHECK(said_by(as_utf16(kClean, true, true) + "\n").starts_with("!f.yml:1: the file begins as UTF-16, but is truncated"));
}

TEST_CASE("typographic characters are refused only where they stand for syntax") {
  const std::string clean(kClean);
  const std::pair<std::string, std::string_view> cases[] = {
      {changed(clean, ": ", ":\u00A0"), "!f.yml:8:"},
      {changed(clean, "dir: ", "dir:\u00A0"), "!f.yml:2:"},
      {changed(clean, ": first", ": \u201Cfirst\u201D"), "!f.yml:1:"},
      {changed(clean, "  ", "\u00A0\u00A0"), "!f.yml:9:"},
      {changed(clean, "first\n", "first\u200B\n"), "!f.yml:1:"},
      {changed(clean, "/first\n", "/first\u00A0# a word\n"), "!f.yml:2:"},
      {"{\u201Cname\u201D: \"first\"}", "!f.yml:1:"},
  };
  for (const auto& [text, place] : cases) {
    const std::string said = said_by(text);
    CAPTURE(said);
    CHECK(said.starts_with(place));
    CHECK(said.contains("typographic quote"));
  }
  CHECK_EQ(said_by("name: O\u2019Brien\u00A0Ltd\n"), "--name=O\u2019Brien\u00A0Ltd ");
  CHECK_EQ(said_by("name: \"\u201Ca\u201D\"\n"), "--name=\u201Ca\u201D ");
  CHECK_EQ(said_by("name: |-\n  a\n  \tb\n"), "--name=a\n\tb ");
}

TEST_CASE("JSON's surrogate pairs are one character") {
  CHECK_EQ(said_by(R"({"name": "\ud83d\uDE00 \\ud83d\\ude00"})"), "--name=\U0001F600 \\ud83d\\ude00 ");
  CHECK_EQ(said_by(R"(name: '\ud83d\ude00')"), R"(--name=\ud83d\ude00 )");
}

TEST_CASE("merge keys bring TLS settings, and a warning names those that are replaced") {
  const std::string merged = "x-tls: &tls {client-cert-auth: true}\nclient-transport-security: {<<: *tls, cert-file: c}\n";
  CHECK_EQ(said_by(merged), "--cert-file=c --client-cert-auth=true ");
  CHECK_EQ(warnings_of(merged), "");
  CHECK(parse_config(program(), "x-tls: &unused {client-cert-auth: true}\n", "f.yml")->has_unknown_keys);
  CHECK_EQ(warnings_of("<<: {client-transport-security: {client-cert-auth: true}}\nclient-transport-security: {cert-file: c}\n"),
           "f.yml:1: client-cert-auth has no effect, since line 2 replaces all of client-transport-security\n");
  CHECK_EQ(warnings_of("name: a\n<<: {name: b}\n"), "f.yml:2: name is merged by a later <<; this value overrides the one on line 1\n");
  CHECK_EQ(said_by("PeerTLSInfo: {CRLFile: revoked, AllowedCN: ''}\n"), "--peer-crl-file=revoked ");
}

TEST_CASE("lists keep their items whole") {
  using Items = std::vector<std::string>;
  const auto options_of = [](const std::string& text) { return make_options(*parse_config(program(), text, "f.yml"), ""); };
  const std::string peers = "peer-transport-security:\n  cert-file: c\n  key-file: k\n  ";
  CHECK_EQ(options_of(peers + "allowed-cn: ['Doe, John', Roe]")->tls.members->admission.common_names, Items{"Doe, John", "Roe"});
  CHECK_EQ(options_of(peers + "allowed-cn: ['']")->tls.members->admission.common_names, Items{""});
  CHECK_EQ(options_of(peers + "allowed-cn:\n  -\n")->tls.members->admission.common_names, Items{""});
  CHECK_EQ(options_of(peers + "allowed-hostname: ['a,b']")->tls.members->admission.host_names, Items{"a,b"});
  CHECK_EQ(options_of("host-whitelist: ['a,*', 'b,']")->config.host_whitelist, Items{"a,*", "b,"});
  CHECK_EQ(options_of("log-outputs: ['a,b.log']")->log.outputs, Items{"a,b.log"});
  CHECK_FALSE(options_of("cipher-suites: ['TLS_RSA_WITH_AES_128_CBC_SHA,TLS_RSA_WITH_AES_256_CBC_SHA']").has_value());
  CHECK_FALSE(options_of("discovery-config: {token: t, client: {endpoints: ['a,b:1']}}").has_value());
}

TEST_CASE("values that etcd ignores or replaces in a file") {
  CHECK_EQ(said_by("max-learners: 2\nexperimental-max-learners: 3\nexperimental-memory-mlock: maybe\n"), "--max-learners=2 ");
  CHECK_EQ(said_by("v2-deprecation: not-yet\nself-signed-cert-validity: 0\n"), "--self-signed-cert-validity=1 ");
  CHECK_EQ(said_by("auth-token: ''\ndata-dir: ''\n"), "--auth-token= ");
  CHECK(make_options(*parse_config(program(), "discovery-srv: a.invalid\ninitial-cluster: default=http://localhost:2380\n", "f.yml"), "")
            ->discovery.dns);
}

TEST_CASE("an unknown key is ignored with a warning that suggests the intended key") {
  struct Case {
    std::string_view text, says;
  };
  const Case cases[] = {
      {"client-transport-security:\n  trusted-ca-flie: ca.crt\n",
       "f.yml:2: unknown key trusted-ca-flie has no effect; did you mean trusted-ca-file?"},
      {"trusted-ca-file: ca.crt\n",
       "f.yml:1: unknown key trusted-ca-file has no effect; write it as trusted-ca-file in client-transport-security"},
      {"peer-cert-file: a\n", "write it as cert-file in peer-transport-security"},
      {"data_dir: a\n", "did you mean data-dir?"},
      {"listen-client-url: http://a:1\n", "did you mean listen-client-urls?"},
      {"something-else-altogether: 1\n", "unknown key something-else-altogether has no effect\n"},
      {"peer-transport-security:\n  name: a\n", "unknown key name has no effect"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.text);
    const std::string warnings = warnings_of(c.text);
    CAPTURE(warnings);
    CHECK(warnings.find(c.says) != std::string::npos);
    CHECK(parse_config(program(), c.text, "f.yml")->has_unknown_keys);
    CHECK_EQ(said_by(c.text), "");
  }
}

TEST_CASE("keys of earlier versions mean what their successors mean") {
  const std::string text =
      "experimental-max-learners: 3\nexperimental-initial-corrupt-check: yes\nexperimental-enable-lease-checkpoint: true\n"
      "feature-gates: PriorityRequest=true\nexperimental-compaction-sleep-interval: 20ms\nenable-v2: true\n";
  CHECK_EQ(
      said_by(text),
      "--compaction-sleep-interval=20ms --feature-gates=InitialCorruptCheck=true,LeaseCheckpoint=true,PriorityRequest=true --max-learners=3 ");
  const std::string warnings = warnings_of(text);
  CHECK(warnings.find("f.yml:1: key experimental-max-learners was renamed to max-learners in etcd 3.6") != std::string::npos);
  CHECK(warnings.find("f.yml:2: key experimental-initial-corrupt-check was renamed to feature-gates InitialCorruptCheck=…") !=
        std::string::npos);
  CHECK(warnings.find("f.yml:6: key enable-v2 has no effect since etcd 3.6") != std::string::npos);
  CHECK_FALSE(parse_config(program(), text, "f.yml")->has_unknown_keys);
}

TEST_CASE("repeated keys and durations without a unit cause warnings") {
  CHECK(warnings_of("name: a\nname: b\n").find("f.yml:2: name appears twice; this value overrides the one on line 1") != std::string::npos);
  CHECK_EQ(said_by("name: a\nname: b\n"), "--name=b ");
  CHECK(warnings_of("corrupt-check-time: 0\ngrpc-keepalive-min-time: 5\n").find("f.yml:2: grpc-keepalive-min-time is 5ns") !=
        std::string::npos);
}

TEST_CASE("every key of etcd's sample file is accepted, and a member can start with it") {
  // Its keys and values, in its order.
  const std::string sample =
      "name: 'default'\ndata-dir:\nwal-dir:\nsnapshot-count: 10000\nheartbeat-interval: 100\nelection-timeout: 1000\nquota-backend-bytes: 0\n"
      "listen-peer-urls: http://localhost:2380\nlisten-client-urls: http://localhost:2379\nmax-snapshots: 5\nmax-wals: 5\ncors:\n"
      "initial-advertise-peer-urls: http://localhost:2380\nadvertise-client-urls: http://localhost:2379\ndiscovery:\n"
      "discovery-fallback: 'proxy'\ndiscovery-proxy:\ndiscovery-srv:\ninitial-cluster:\ninitial-cluster-token: 'etcd-cluster'\n"
      "initial-cluster-state: 'new'\nstrict-reconfig-check: false\nenable-pprof: true\nproxy: 'off'\nproxy-failure-wait: 5000\n"
      "proxy-refresh-interval: 30000\nproxy-dial-timeout: 1000\nproxy-write-timeout: 5000\nproxy-read-timeout: 0\n"
      "client-transport-security:\n  cert-file:\n  key-file:\n  client-cert-auth: false\n  trusted-ca-file:\n  auto-tls: false\n"
      "peer-transport-security:\n  cert-file:\n  key-file:\n  client-cert-auth: false\n  trusted-ca-file:\n  auto-tls: false\n"
      "self-signed-cert-validity: 1\nlog-level: debug\nlogger: zap\nlog-outputs: [stderr]\nforce-new-cluster: false\n"
      "auto-compaction-mode: periodic\nauto-compaction-retention: \"0\"\n"
      "cipher-suites: [\n  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,\n  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384\n]\n"
      "tls-min-version: 'TLS1.2'\ntls-max-version: 'TLS1.3'\n";
  const Parsed<Settings> settings = parse_config(program(), sample, "etcd.conf.yml");
  REQUIRE_MESSAGE(settings.has_value(), settings.error().text);
  CHECK_FALSE(settings->has_unknown_keys);
  const Parsed<Options> options = make_options(*settings, "");
  REQUIRE_MESSAGE(options.has_value(), options.error().text);
  CHECK_EQ(options->data_directory, "default.etcd");
  CHECK_EQ(options->log_level, io::Level::debug);
  CHECK_FALSE(options->config.strict_reconfig_check);
}

TEST_CASE("with a file, other flags are ignored and advertise-client-urls is optional") {
  Settings given(program());
  given.values["name"] = "a";
  CHECK_EQ(with_config_file(given)->get("name"), "a");
  given.values["config-file"] = "no/such/file.yml";
  CHECK_EQ(with_config_file(given).error().text, "--config-file no/such/file.yml cannot be read: No such file or directory");
  given.values["config-file"] = ".";
  CHECK_EQ(with_config_file(given).error().text, "--config-file . cannot be read: Is a directory");
  const Parsed<Settings> settings = parse_config(program(), "listen-client-urls: http://127.0.0.1:7\n", "f.yml");
  CHECK_EQ(make_options(*settings, "")->config.advertise_client_urls, std::vector<std::string>{"http://localhost:2379"});
}

TEST_CASE("an error about a flag names the line that set it") {
  const Parsed<Settings> settings = parse_config(program(), "name: a\ninitial-cluster: a\n", "f.yml");
  const Parsed<Options> options = make_options(*settings, "");
  REQUIRE_FALSE(options.has_value());
  CHECK_EQ(located(options.error(), *settings).text, "f.yml:2: --initial-cluster: \"a\" does not have the form name=url");
  CHECK_EQ(located({ExitCode::failed, "--initial-cluster-token"}, *settings).text, "--initial-cluster-token");
  CHECK_EQ(located({ExitCode::failed, "unknown initial-cluster \"a\""}, *settings).text, "f.yml:2: unknown initial-cluster \"a\"");
  CHECK_EQ(located({ExitCode::failed, "unknown initial-cluster-token \"a\""}, *settings).text, "unknown initial-cluster-token \"a\"");
}

}  // namespace lockstepd
