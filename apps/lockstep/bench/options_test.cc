#include "apps/lockstep/bench/options.h"

#include <doctest/doctest.h>

#include <ostream>

using namespace lockstep;

namespace {

std::vector<std::string> words(const std::string& line) {
  std::vector<std::string> out;
  std::size_t at = 0;
  while (at < line.size()) {
    const std::size_t end = std::min(line.find(' ', at), line.size());
    if (end > at) out.push_back(line.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

base::Result<BenchOptions> bench_options_of(const std::string& line) {
  const base::Result<runs::Flags> flags = runs::Flags::parse(words(line), bench_flags());
  if (!flags) return base::fail(flags.error());
  return parse_bench_options(*flags);
}

}  // namespace

TEST_CASE("the shortest command line has sensible defaults") {
  const auto options = bench_options_of("put --endpoint 127.0.0.1:2379");
  REQUIRE(options.has_value());
  CHECK(options->load.kind == LoadKind::put);
  CHECK_EQ(options->load.clients, 1);
  CHECK_EQ(connection_count(options->load), 1);
  CHECK_EQ(options->load.operations, 10000);
  CHECK_EQ(options->pairs, 1);
  REQUIRE_EQ(options->targets.size(), 1);
  CHECK(options->targets[0].address == io::Address{"127.0.0.1", 2379});
}

TEST_CASE("two servers are compared in the order in which they were named") {
  const auto options = bench_options_of("range --endpoint [::1]:1 --pid 7 --against=/usr/bin/etcd --clients 101 --serializable");
  REQUIRE(options.has_value());
  REQUIRE_EQ(options->targets.size(), 2);
  CHECK(options->targets[0].address == io::Address{"::1", 1});
  CHECK_EQ(options->targets[0].pid, 7);
  CHECK_EQ(options->targets[1].program, "/usr/bin/etcd");
  CHECK_EQ(options->pairs, 5);
  CHECK(options->load.serializable);
  CHECK_EQ(connection_count(options->load), 11);
}

TEST_CASE("every option of the usage text is understood") {
  const auto options = bench_options_of(
      "mixed --endpoint a:1 --endpoint b:2 --pid 3 --pid2 4 --pairs 6 --clients 20 --connections 2 --seconds 1.5 --rate 2000 "
      "--key-bytes 30 --value-bytes 0 --key-space 1000000 --sequential --serializable --reads 5 --seed 9 --fill --json");
  REQUIRE(options.has_value());
  CHECK_EQ(options->targets[1].pid, 4);
  CHECK_EQ(options->pairs, 6);
  CHECK_EQ(options->load.connections, 2);
  CHECK_EQ(options->load.seconds, 1.5);
  CHECK_EQ(options->load.rate, 2000.0);
  CHECK_EQ(options->load.key_bytes, 30);
  CHECK_EQ(options->load.value_bytes, 0);
  CHECK_EQ(options->load.key_space, 1000000);
  CHECK(options->load.sequential);
  CHECK_EQ(options->load.read_percent, 5);
  CHECK_EQ(options->load.seed, 9);
  CHECK(options->fill);
  CHECK(options->json);
}

TEST_CASE("sizes accept units") {
  const auto options = bench_options_of("put --endpoint a:1 --key-bytes 1K --value-bytes 512KiB");
  REQUIRE(options.has_value());
  CHECK_EQ(options->load.key_bytes, 1000);
  CHECK_EQ(options->load.value_bytes, 512 * 1024);
}

TEST_CASE("watchers have options of their own") {
  const auto options = bench_options_of(
      "watch --endpoint a:1 --against b --watchers 1000 --streams 50 --slow-streams 3 --behind 5000 --until-told --clients 4");
  REQUIRE(options.has_value());
  CHECK(options->load.kind == LoadKind::watch);
  CHECK_EQ(options->load.watchers, 1000);
  CHECK_EQ(options->load.streams, 50);
  CHECK_EQ(connection_count(options->load), 5);  // one for every ten streams
  CHECK_EQ(options->load.slow_streams, 3);
  CHECK_EQ(options->load.behind, 5000);
  CHECK(options->load.until_told);
  CHECK_EQ(options->pairs, 5);
  const auto idle = bench_options_of("watch --spawn a --against b --idle");
  REQUIRE(idle.has_value());
  CHECK(idle->load.idle);
  CHECK_EQ(idle->pairs, 1);
}

TEST_CASE("clients log in as the given user") {
  CHECK_EQ(bench_options_of("put --endpoint a:1")->user.name, "");
  const auto together = bench_options_of("put --endpoint a:1 --user root:a:b");
  REQUIRE(together.has_value());
  CHECK_EQ(together->user.name, "root");
  CHECK_EQ(together->user.password, "a:b");
  const auto apart = bench_options_of("put --endpoint a:1 --password=b --user=root");
  REQUIRE(apart.has_value());
  CHECK_EQ(apart->user.name, "root");
  CHECK_EQ(apart->user.password, "b");
  for (const char* const half : {"put --endpoint a:1 --user root", "put --endpoint a:1 --password b"}) {
    const auto options = bench_options_of(half);
    REQUIRE_FALSE(options.has_value());
    CHECK_EQ(options.error().detail, kIncompleteUser);
  }
}

TEST_CASE("leases have options of their own, and defaults") {
  const auto options = bench_options_of("lease --endpoint a:1");
  REQUIRE(options.has_value());
  CHECK_EQ(options->load.key_space, 100000);
  CHECK_EQ(options->load.operations, 100000);  // a renewal each
  CHECK_EQ(options->load.clients, 100);
  CHECK_EQ(options->load.streams, 10);
  CHECK_EQ(connection_count(options->load), 10);
  CHECK_EQ(options->load.ttl_seconds, 3600);
  CHECK_FALSE(options->load.with_keys);
  const auto given = bench_options_of("lease --spawn a --against b --leases 500 --keys --ttl 30 --clients 3 --operations 7 --rate 5");
  REQUIRE(given.has_value());
  CHECK_EQ(given->load.key_space, 500);
  CHECK_EQ(given->load.operations, 7);
  CHECK_EQ(given->load.streams, 3);  // no more than there are clients
  CHECK_EQ(given->load.ttl_seconds, 30);
  CHECK(given->load.with_keys);
  CHECK_EQ(given->pairs, 5);
  const auto run_out = bench_options_of("lease --spawn a --against b --run-out");
  REQUIRE(run_out.has_value());
  CHECK(run_out->load.with_keys);  // their deletion shows when the leases expire
  CHECK_EQ(run_out->load.ttl_seconds, 60);
  CHECK_EQ(run_out->pairs, 1);
}

TEST_CASE("an invalid command line gets a one-line error that names the problem") {
  struct Case {
    const char* line;
    const char* says;
  };
  constexpr Case cases[] = {
      {"", "name a load"},
      {"put", "name a server"},
      {"delete --endpoint a:1", "`delete` is not a load"},
      {"put range --endpoint a:1", "unexpected second load `range`"},
      {"put --endpoint a", "--endpoint takes HOST:PORT, not `a`"},
      {"put --endpoint a:0", "--endpoint takes HOST:PORT"},
      {"put --endpoint a:65536", "--endpoint takes HOST:PORT"},
      {"put --endpoint ::1:5", "--endpoint takes HOST:PORT"},
      {"put --endpoint a:1 --clients 0", "--clients takes a number from 1 to 100000"},
      {"put --endpoint a:1 --clients many", "--clients takes a number from 1 to 100000"},
      {"put --endpoint a:1 --clients", "flag needs an argument: --clients"},
      {"put --endpoint a:1 --rate 0", "--rate takes a positive number"},
      {"put --endpoint a:1 --value-bytes 1G", "--value-bytes takes a size from 0 to 1MiB"},
      {"put --endpoint a:1 --seconds nan", "--seconds takes a positive number"},
      {"put --endpoint a:1 --seconds 1 --operations 1", "--operations cannot be combined with --seconds"},
      {"put --endpoint a:1 --connections 2", "--connections must not exceed --clients"},
      {"put --endpoint a:1 --key-bytes 3", "--key-bytes is too small"},
      {"put --endpoint a:1 --speed 3", "unknown flag: --speed"},
      {"put --endpoint a:1 --json=yes", "--json takes true or false"},
      {"put --endpoint a:1 --pid2 3", "second --endpoint"},
      {"put --spawn x --pid 3", "apply only to --endpoint"},
      {"put --spawn x --against y --endpoint a:1", "at most two"},
      {"footprint --endpoint a:1", "--spawn PROGRAM, not --endpoint"},
      {"put --endpoint a:1 --watchers 5", "--watchers applies only to watch"},
      {"lease --endpoint a:1 --until-told", "--until-told applies only to watch"},
      {"put --endpoint a:1 --streams 5", "--streams applies only to watch and lease"},
      {"watch --endpoint a:1 --ttl 5", "--ttl applies only to lease"},
      {"watch --endpoint a:1 --idle", "--spawn PROGRAM, not --endpoint"},
      {"watch --spawn a --idle --behind 1", "--idle cannot be combined with --slow-streams or --behind"},
      {"watch --endpoint a:1 --streams 101", "--streams must not exceed --watchers"},
      {"watch --endpoint a:1 --connections 11", "--connections must not exceed --streams"},
      {"watch --endpoint a:1 --value-bytes 15", "--value-bytes must be at least 16"},
      {"watch --endpoint a:1 --seconds 1", "does not support --seconds"},
      {"lease --endpoint a:1 --seconds 1", "does not support --seconds"},
      {"lease --endpoint a:1 --idle", "--spawn PROGRAM, not --endpoint"},
      {"lease --spawn a --idle --run-out", "--idle cannot be combined with --run-out"},
      {"lease --endpoint a:1 --key-space 5", "does not support --key-space"},
      {"lease --endpoint a:1 --clients 5 --streams 6", "--streams must not exceed --clients"},
      {"lease --endpoint a:1 --run-out --leases 10 --operations 9", "--operations must be at least --leases"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.line);
    const auto options = bench_options_of(c.line);
    REQUIRE_FALSE(options.has_value());
    CHECK_MESSAGE(options.error().detail.find(c.says) != std::string::npos, options.error().detail);
    CHECK(options.error().detail.find('\n') == std::string::npos);
  }
}

TEST_CASE("a server is named by its port, its URL, or the path of its socket") {
  CHECK(parse_address("https://a:1") == io::Address{"a", 1, io::Security::clients});
  CHECK(parse_address("unix:///run/etcd.sock") == io::Address{"/run/etcd.sock", 0});
  CHECK(parse_address("unixs:///run/etcd.sock") == io::Address{"/run/etcd.sock", 0, io::Security::clients});
  CHECK(parse_address("unix://etcd.sock") == io::Address{"./etcd.sock", 0});
  CHECK(parse_address("/absent/member") == io::Address{"/absent/member/admin.sock", 0});
  for (const char* const wrong : {"unix://", "ftp://a:1", "a"}) {
    CAPTURE(wrong);
    CHECK_FALSE(parse_address(wrong).has_value());
  }
}
