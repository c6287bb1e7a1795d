#include "apps/lib/hosting/settings/urls.h"

#include <doctest/doctest.h>

#include <ostream>

#include "io/address.h"

using namespace hosting;

TEST_CASE("a member listens on addresses, and on localhost") {
  struct Case {
    std::string_view url, host, says;
  };
  constexpr Case cases[] = {
      {"http://localhost:1", "127.0.0.1", ""},
      {"http://0.0.0.0:1", "0.0.0.0", ""},
      {"http://[::]:1", "::", ""},
      {"http://example.com:1", "", "expected IP in URL for binding"},
      {"http://:1", "", "expected IP in URL for binding"},
      {"https://localhost:1", "127.0.0.1", ""},
      {"unix://", "", "URL has no file name for the unix socket"},
      {"unix:///run/", "", "URL has no file name for the unix socket"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.url);
    const auto url = base::parse_url(c.url);
    REQUIRE(url.has_value());
    const auto address = listen_address(*url, io::Security::members);
    REQUIRE(address.has_value() == c.says.empty());
    if (address) {
      CHECK(address->host == c.host);
      CHECK(address->port == 1);
      CHECK((address->security == io::Security::members) == c.url.starts_with("https"));
    } else {
      CHECK(address.error().detail.find(c.says) != std::string::npos);
    }
  }
}

TEST_CASE("a unix socket is known by its path, which is no host's name") {
  struct Case {
    std::string_view url, path, as_url;
    bool is_secure;
  };
  constexpr Case cases[] = {
      {"unix:///run/etcd.sock", "/run/etcd.sock", "unix:///run/etcd.sock", false},
      {"unixs:///run/etcd.sock", "/run/etcd.sock", "unixs:///run/etcd.sock", true},
      {"unix://run/etcd.sock", "run/etcd.sock", "unix://run/etcd.sock", false},
      {"unix://localhost:2379", "./localhost:2379", "unix://./localhost:2379", false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.url);
    const auto address = listen_address(*base::parse_url(c.url), io::Security::clients);
    REQUIRE(address.has_value());
    CHECK(address->host == c.path);
    CHECK(io::is_unix_socket(*address));
    CHECK((address->security == io::Security::clients) == c.is_secure);
    CHECK(io::to_url(*address) == c.as_url);
  }
  const auto too_long = listen_address(*base::parse_url("unix:///" + std::string(107, 'x')), io::Security::none);
  REQUIRE_FALSE(too_long.has_value());
  CHECK(too_long.error().detail.starts_with("the path of a unix socket must not exceed 107 bytes"));
}
