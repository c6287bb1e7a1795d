#include "core/node/gateway/gateway_response.h"

#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace node {
namespace {

TEST_CASE("WWW-Authenticate is a valid header, whatever a handler's message holds") {
  using namespace std::string_literals;
  const std::pair<std::string, std::string> cases[] = {
      {"etcdserver: invalid auth token", "etcdserver: invalid auth token"},
      {" who is alice \t", "who is alice"},
      {"a\r\nb\0c\x7F\n"s, "a  b c"},
      {std::string(1023, 'x') + " " + std::string(1000, 'y'), std::string(1023, 'x')},
  };
  for (const auto& one : cases) {
    const rpc::HttpResponse response = gateway_error({rpc::StatusCode::unauthenticated, one.first});
    REQUIRE_EQ(response.headers.size(), 1);
    CHECK_EQ(response.headers[0].value, one.second);
  }
}

}  // namespace
}  // namespace node
