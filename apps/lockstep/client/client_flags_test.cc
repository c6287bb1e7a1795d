#include "apps/lockstep/client/client_flags.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstddef>
#include <ostream>
#include <sstream>
#include <utility>

#include "apps/lockstep/bench/options.h"
#include "io/address.h"

namespace lockstep {
namespace {

std::vector<std::string> split_line(const std::string& line) {
  std::istringstream in(line);
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  return words;
}

// `variables` holds NAME=value words. They are the whole environment during the call.
base::Result<ClientOptions> options_of(const std::string& line, const std::string& variables = "") {
  std::vector<std::string> words = split_line(variables);
  std::vector<char*> pointers(words.size() + 1);
  for (std::size_t i = 0; i < words.size(); ++i) pointers[i] = words[i].data();
  const base::Result<runs::Flags> flags = runs::Flags::parse(split_line(line), with_client_flags({{"endpoints", "LIST", "", "default:1"}}));
  if (!flags) return base::fail(flags.error());
  char** const before = std::exchange(environ, pointers.data());
  base::Result<ClientOptions> options = client_options(*flags, flag_or_variable(*flags, "endpoints"));
  environ = before;
  return options;
}

}  // namespace

TEST_CASE("flags and variables choose the endpoint and whether it has TLS") {
  struct Case {
    std::string line, variables, url;
    std::size_t warning_count;
  };
  const Case cases[] = {
      {"--debug --hex=0 -wjson --keepalive-time 1s", "", "http://default:1", 0},
      {"", "ETCDCTL_ENDPOINTS=", "http://default:1", 0},
      {"", "ETCDCTL_ENDPOINTS=https://a:1/", "https://a:1", 0},
      {"--endpoints a:1", "ETCDCTL_ENDPOINTS=a:1", "http://a:1", 0},
      {"--endpoints a:1", "ETCDCTL_ENDPOINTS=b:1", "http://a:1", 1},
      {"--cacert ca", "", "https://default:1", 0},
      {"--cert c", "ETCDCTL_KEY=k", "https://default:1", 0},
      {"--insecure-transport=false", "", "https://default:1", 0},
      {"", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY=1", "https://default:1", 0},
      {"--endpoints unix:///run/a", "ETCDCTL_CACERT=ca", "unixs:///run/a", 0},
      {"--endpoints http://a:1 --cacert ca", "", "http://a:1", 1},
  };
  for (const Case& c : cases) {
    CAPTURE(c.line);
    CAPTURE(c.variables);
    const base::Result<ClientOptions> options = options_of(c.line, c.variables);
    REQUIRE(options.has_value());
    CHECK(io::to_url(options->endpoints.at(0)) == c.url);
    CHECK(options->warnings.size() == c.warning_count);
  }
}

TEST_CASE("user and password may each come from a flag or a variable") {
  CHECK(options_of("--user ann", "ETCDCTL_PASSWORD=p")->user.password == "p");
  CHECK(options_of("--password p", "ETCDCTL_USER=ann")->user.name == "ann");
  CHECK(options_of("--user ann:own", "ETCDCTL_PASSWORD=p")->user.password == "own");
  CHECK(options_of("", "ETCDCTL_PASSWORD=p")->user.name.empty());
}

TEST_CASE("an error names the flag or the variable that has the invalid value") {
  CHECK(options_of("--cacert=").error().detail == "--cacert takes a file, not ``");
  CHECK(options_of("", "ETCDCTL_DIAL_TIMEOUT=3").error().detail == "ETCDCTL_DIAL_TIMEOUT takes a time such as 2s, not `3`");
  CHECK(options_of("", "ETCDCTL_INSECURE_TRANSPORT=no").error().detail == "ETCDCTL_INSECURE_TRANSPORT takes true or false, not `no`");
}

TEST_CASE("TLS files turn TLS on for the endpoints of a benchmark") {
  const auto flags = runs::Flags::parse(split_line("put --endpoint a:1 --endpoint http://b:1 --cacert ca"), bench_flags());
  REQUIRE(flags.has_value());
  const auto options = parse_bench_options(*flags);
  REQUIRE(options.has_value());
  CHECK(io::to_url(options->targets.at(0).address) == "https://a:1");
  CHECK(io::to_url(options->targets.at(1).address) == "http://b:1");
}

}  // namespace lockstep
