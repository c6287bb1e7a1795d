// Values of flags and variables mean the same as in etcd 3.7.1.
#include <doctest/doctest.h>

#include <chrono>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstepd/options.h"
#include "apps/lockstepd/program.h"
#include "core/base/text.h"

namespace lockstepd {

namespace {

struct Spelling {
  std::string_view flag;
  std::string_view value;
  std::string_view meaning;  // as meaning_of() returns it; for a rejected value, `!` and part of the error
};

std::string addresses(const std::vector<io::Address>& listen) {
  std::vector<std::string> texts;
  texts.reserve(listen.size());
  for (const io::Address& address : listen) texts.push_back(io::to_text(address));
  return base::joined(texts, " ");
}

std::string members(const etcd::ServerConfig& config) {
  std::vector<std::string> texts;
  texts.reserve(config.initial_cluster.size());
  for (const node::InitialMember& member : config.initial_cluster)
    texts.push_back("<" + member.name + "> " + base::joined(member.peer_urls, " "));
  return base::joined(texts, " ");
}

std::string milliseconds(base::Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

std::string yes_or_no(bool value) { return value ? "yes" : "no"; }

// Describes the flag's effect on the options.
std::string meaning_of(const Options& options, std::string_view flag) {
  const etcd::ServerConfig& config = options.config;
  if (flag == "initial-cluster") return members(config);
  if (flag == "listen-client-urls") return addresses(config.listen_client);
  if (flag == "listen-peer-urls") return addresses(config.listen_peer);
  if (flag == "advertise-client-urls") return base::joined(config.advertise_client_urls, " ");
  if (flag == "initial-advertise-peer-urls") return base::joined(config.initial_advertise_peer_urls, " ");
  if (flag == "heartbeat-interval") return milliseconds(config.heartbeat_interval);
  if (flag == "max-request-bytes") return std::to_string(config.max_request_bytes);
  if (flag == "max-learners") return std::to_string(config.max_learners);
  if (flag == "max-concurrent-streams") return std::to_string(config.max_concurrent_streams);
  if (flag == "quota-backend-bytes") return std::to_string(config.quota_backend_bytes) + " " + std::to_string(options.warnings.size());
  if (flag == "compaction-batch-limit") return std::to_string(config.compaction_batch_limit);
  if (flag == "corrupt-check-time") return milliseconds(config.corrupt_check_time);
  if (flag == "compact-hash-check-time") return milliseconds(config.compact_hash_check_time);
  if (flag == "downgrade-check-time") return milliseconds(config.downgrade_check_time);
  if (flag == "compaction-sleep-interval") return milliseconds(config.compaction_sleep_interval);
  if (flag == "watch-progress-notify-interval") return milliseconds(config.watch_progress_notify_interval);
  if (flag == "grpc-keepalive-min-time") return milliseconds(config.grpc_keepalive_min_time);
  if (flag == "grpc-keepalive-interval" || flag == "grpc-keepalive-timeout") {
    return milliseconds(config.grpc_keepalive_interval) + " " + milliseconds(config.grpc_keepalive_timeout);
  }
  if (flag == "strict-reconfig-check") return yes_or_no(config.strict_reconfig_check);
  if (flag == "log-level") return std::to_string(static_cast<int>(options.log_level));
  if (flag == "feature-gates") return yes_or_no(config.lease_checkpoint) + " " + std::to_string(options.warnings.size());
  return std::to_string(options.warnings.size());  // for an ignored flag: whether there is a warning
}

constexpr Spelling kSpellings[] = {
    // Lists of members, as templates write them.
    {"initial-cluster", "a=http://x:1,b=http://y:2", "<a> http://x:1 <b> http://y:2"},
    {"initial-cluster", "a=http://x:1,", "<a> http://x:1"},
    {"initial-cluster", ",,a=http://x:1,,b=http://y:2,", "<a> http://x:1 <b> http://y:2"},
    {"initial-cluster", "a= http://x:1 ,b=\thttp://y:2\n", "<a> http://x:1 <b> http://y:2"},
    {"initial-cluster", "a=http://x:1,a=http://z:1", "<a> http://x:1 http://z:1"},
    {"initial-cluster", "a=HTTP://x:1", "<a> http://x:1"},
    {"initial-cluster", "a=http://x:1, b=http://y:2", "<a> http://x:1 < b> http://y:2"},  // a blank belongs to the name
    {"initial-cluster", "=http://x:1", "<> http://x:1"},
    {"initial-cluster", "a", "!does not have the form name=url"},
    {"initial-cluster", "a=", "!URL scheme must be"},
    {"initial-cluster", "a=x:1", "!URL scheme must be"},
    {"initial-cluster", "a=http://x", "!does not have the form \"host:port\""},
    {"initial-cluster", "a=http://x:1/", "!must not contain a path"},
    // URLs.
    {"listen-peer-urls", "http://127.0.0.1:7", "127.0.0.1:7"},
    {"listen-peer-urls", " http://127.0.0.1:7 , http://127.0.0.1:6 ", "127.0.0.1:6 127.0.0.1:7"},
    {"listen-peer-urls", "HTTP://127.0.0.1:7", "127.0.0.1:7"},
    {"listen-peer-urls", "Http://localhost:7,http://localhost:7", "127.0.0.1:7"},
    {"listen-peer-urls", "http://127.0.0.1:7,", "!URL scheme must be"},
    {"listen-peer-urls", "http://:7", "!expected IP in URL for binding"},
    {"listen-peer-urls", "http://a b:7", "!contains white space"},
    {"advertise-client-urls", "HTTP://a:1,http://a:1,https://b:2", "http://a:1 https://b:2"},
    {"advertise-client-urls", "http://:2379", "!the URL http://:2379 has no host"},
    {"initial-advertise-peer-urls", "http://:2380", "!the URL http://:2380 has no host"},
    // Numbers, as Go's package flag reads them.
    {"heartbeat-interval", "16", "16"},
    {"heartbeat-interval", "0x10", "16"},
    {"heartbeat-interval", "0X1_0", "16"},
    {"heartbeat-interval", "0o20", "16"},
    {"heartbeat-interval", "020", "16"},
    {"heartbeat-interval", "0b1_0000", "16"},
    {"max-request-bytes", "1_572_864", "1572864"},
    {"heartbeat-interval", "08", "!parse error"},
    {"heartbeat-interval", "1__0", "!parse error"},
    {"heartbeat-interval", "_10", "!parse error"},
    {"heartbeat-interval", "10_", "!parse error"},
    {"heartbeat-interval", "0x", "!parse error"},
    {"heartbeat-interval", "+5", "!parse error"},
    {"heartbeat-interval", "-5", "!parse error"},
    {"heartbeat-interval", "1e2", "!parse error"},
    {"heartbeat-interval", " 100", "!parse error"},
    {"heartbeat-interval", "100ms", "!parse error"},
    {"max-learners", "+0x2", "2"},
    {"max-learners", "-1", "0"},
    {"max-concurrent-streams", "0", "4294967295"},
    {"max-concurrent-streams", "0xff", "255"},
    {"max-concurrent-streams", "4294967296", "!between 0 and 4294967295"},
    {"quota-backend-bytes", "0x0", "2147483648 0"},
    {"quota-backend-bytes", "-1", "-1 0"},
    {"quota-backend-bytes", "16_000_000_000", "16000000000 0"},
    {"quota-backend-bytes", "2GB", "!parse error"},
    {"compaction-batch-limit", "0", "1000"},
    {"compaction-batch-limit", "-5", "1000"},
    {"compaction-batch-limit", "2_000", "2000"},
    // Durations.
    {"watch-progress-notify-interval", "1h30m", "5400000"},
    {"watch-progress-notify-interval", "1.5s", "1500"},
    {"watch-progress-notify-interval", ".5s", "500"},
    {"watch-progress-notify-interval", "+2000ms", "2000"},
    {"watch-progress-notify-interval", "0", "600000"},
    {"watch-progress-notify-interval", "1ms", "100"},
    {"watch-progress-notify-interval", "10", "!parse error"},
    {"watch-progress-notify-interval", "1d", "!parse error"},
    {"watch-progress-notify-interval", "1 s", "!parse error"},
    {"compaction-sleep-interval", "-1s", "10"},
    {"corrupt-check-time", "1h", "3600000"},
    {"corrupt-check-time", "-1s", "0"},
    {"compact-hash-check-time", "30s", "30000"},
    {"compact-hash-check-time", "0s", "!--compact-hash-check-time must be >0 (set to 0s)"},
    {"downgrade-check-time", "0", "0"},
    {"grpc-keepalive-interval", "10s", "10000 20000"},
    {"grpc-keepalive-interval", "0", "7200000 20000"},
    {"grpc-keepalive-interval", "-1s", "7200000 20000"},
    {"grpc-keepalive-interval", "10ms", "1000 20000"},
    {"grpc-keepalive-timeout", "0s", "7200000 20000"},
    {"grpc-keepalive-timeout", "3s", "7200000 3000"},
    {"grpc-keepalive-min-time", "0", "300000"},
    {"grpc-keepalive-min-time", "1s", "1000"},
    // Booleans.
    {"strict-reconfig-check", "F", "no"},
    {"strict-reconfig-check", "0", "no"},
    {"strict-reconfig-check", "True", "yes"},
    {"strict-reconfig-check", "no", "!parse error"},
    // Levels: debug, info, warn, error, fatal from 0.
    {"log-level", "debug", "0"},
    {"log-level", "INFO", "1"},
    {"log-level", "Info", "1"},
    {"log-level", "warning", "2"},
    {"log-level", "WARN", "2"},
    {"log-level", "error", "3"},
    {"log-level", "panic", "4"},
    {"log-level", "dpanic", "4"},
    {"log-level", "FATAL", "4"},
    {"log-level", "loud", "!expected debug, info, warn, error, panic or fatal"},
    // Feature gates: LeaseCheckpoint, and how many warnings.
    {"feature-gates", "LeaseCheckpoint=true", "yes 0"},
    {"feature-gates", " LeaseCheckpoint = T ,,LeaseCheckpointPersist=1,", "yes 0"},
    {"feature-gates", "AllAlpha=true", "yes 3"},
    {"feature-gates", "AllAlpha=true,LeaseCheckpoint=false,LeaseCheckpointPersist=false", "no 3"},
    {"feature-gates", "LeaseCheckpoint=false,LeaseCheckpointPersist=false,AllAlpha=true", "no 3"},
    {"feature-gates", "AllAlpha=false", "no 0"},
    {"feature-gates", "AllBeta=true", "no 0"},
    {"feature-gates", "AllBeta=false", "no 2"},
    {"feature-gates", "PriorityRequest=true", "no 1"},
    {"feature-gates", "LeaseCheckpoint", "!missing bool value for LeaseCheckpoint"},
    {"feature-gates", "LeaseCheckpoint=yes", "!invalid value"},
    {"feature-gates", "leasecheckpoint=true", "!unrecognized feature gate: leasecheckpoint"},
    // An ignored flag accepts any spelling, and causes a warning unless it has its default.
    {"v2-deprecation", "write-only", "0"},
    {"v2-deprecation", "gone", "1"},
    {"v2-deprecation", "write-only,write-only-drop-data", "1"},
    {"v2-deprecation", "not-yet", "!invalid value \"not-yet\""},
    {"log-outputs", "stderr,stderr", "0"},
    {"log-outputs", "stdout,a.log", "0"},
    {"log-outputs", "default,stderr", "!multi logoutput"},
    {"snapshot-count", "0x2710", "0"},
    {"snapshot-count", "5000", "1"},
    {"backend-batch-limit", "-1", "1"},
    // A feature can be turned off in any spelling.
    {"client-cert-auth", "F", "0"},
};

// --listen-client-urls requires --advertise-client-urls.
std::vector<std::string> company_of(std::string_view flag) {
  return flag == "listen-client-urls" ? std::vector<std::string>{"--advertise-client-urls=http://a:1"} : std::vector<std::string>{};
}

Parsed<Options> read(const std::vector<std::string>& arguments, const std::vector<std::string>& environment) {
  Parsed<Settings> settings = parse_arguments(program(), arguments);
  if (settings) settings = add_environment(std::move(*settings), environment);
  if (!settings) return std::unexpected(settings.error());
  return make_options(*settings, "");
}

void check_meaning(const Spelling& one, const Parsed<Options>& options) {
  if (one.meaning.starts_with('!')) {
    REQUIRE_FALSE(options.has_value());
    CHECK_MESSAGE(options.error().text.find(one.meaning.substr(1)) != std::string::npos, options.error().text);
  } else {
    REQUIRE_MESSAGE(options.has_value(), options.error().text);
    CHECK_EQ(meaning_of(*options, one.flag), one.meaning);
  }
}

}  // namespace

TEST_CASE("flags and variables mean what they mean to etcd") {
  for (const Spelling& one : kSpellings) {
    CAPTURE(one.flag);
    CAPTURE(one.value);
    std::vector<std::string> arguments = company_of(one.flag);
    const Flag* const flag = program().find_flag(one.flag);
    REQUIRE(flag != nullptr);
    check_meaning(one, read(arguments, {program().variable_of(*flag) + "=" + std::string(one.value)}));
    arguments.push_back("--" + std::string(one.flag) + "=" + std::string(one.value));
    check_meaning(one, read(arguments, {}));
  }
}

TEST_CASE("no value of any flag reaches an assertion") {
  const std::string values[] = {"",
                                "0",
                                "-1",
                                "9223372036854775807",
                                "-9223372036854775808",
                                "18446744073709551615",
                                "2562047h",
                                "-2562047h",
                                ",",
                                "\xFC",
                                "{\"maxsize\":" + std::string(30'000, '[') + std::string(30'000, ']') + "}"};
  for (const Flag& flag : program().flags()) {
    for (const std::string& value : values) {
      CAPTURE(flag.name);
      Settings settings(program());
      settings.values = {{"enable-log-rotation", "true"}, {"log-outputs", "a.log"}, {"enable-distributed-tracing", "true"}};
      if (flag.support == Support::obsolete || !check_value(program(), flag, value, Origin::command_line)) continue;
      if (value.size() > 100 && flag.name != "log-rotation-config-json") continue;
      settings.values[std::string(flag.name)] = value;
      const Parsed<Options> options = make_options(settings, "");
      if (!options) CHECK_FALSE(options.error().text.empty());
      else if (etcd::validate(options->config)) CHECK(options->config.lease_ttl_min() > 0);
    }
  }
}

TEST_CASE("an empty list of URLs keeps the default, or the flag's earlier value") {
  const Parsed<Options> empty =
      read({"--listen-client-urls=", "--listen-peer-urls=", "--advertise-client-urls=", "--initial-advertise-peer-urls="}, {});
  REQUIRE(empty.has_value());
  CHECK_EQ(addresses(empty->config.listen_client), "127.0.0.1:2379");
  CHECK_EQ(addresses(empty->config.listen_peer), "127.0.0.1:2380");
  CHECK_EQ(base::joined(empty->config.advertise_client_urls, " "), "http://localhost:2379");
  CHECK_EQ(base::joined(empty->config.initial_advertise_peer_urls, " "), "http://localhost:2380");
  const Parsed<Options> again = read({"--listen-peer-urls=http://127.0.0.1:7", "--listen-peer-urls="}, {});
  REQUIRE(again.has_value());
  CHECK_EQ(addresses(again->config.listen_peer), "127.0.0.1:7");
}

TEST_CASE("feature gates of several flags add up") {
  const Parsed<Options> both = read({"--feature-gates=LeaseCheckpoint=true", "--feature-gates=LeaseCheckpointPersist=true"}, {});
  REQUIRE(both.has_value());
  CHECK(both->config.lease_checkpoint);
  const Parsed<Options> taken_back = read({"--feature-gates=LeaseCheckpoint=true", "--feature-gates=LeaseCheckpoint=false"}, {});
  REQUIRE(taken_back.has_value());
  CHECK_FALSE(taken_back->config.lease_checkpoint);
}

}  // namespace lockstepd
