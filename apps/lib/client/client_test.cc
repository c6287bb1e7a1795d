// The blocking client without a member. core/service/client tests its retries.
#include "lockstep/client.h"

#include <doctest/doctest.h>
#include <sys/resource.h>

#include <chrono>
#include <csignal>
#include <string>
#include <string_view>
#include <utility>

#include "io/real/test_directory.h"
#include "lockstep/sessions.pb.h"

namespace lockstep {
namespace {

using namespace std::chrono_literals;

template <typename Response = OpenSessionResponse>
Error error_of(Client& client, std::string_view method = "Open") {
  const Result<Response> result = client.call<Response>(method, OpenSessionRequest());
  REQUIRE_FALSE(static_cast<bool>(result));
  return result.error();
}

void check_error(const Error& error, Code code, const std::string& text) {
  CAPTURE(error.message);
  CHECK(error.code == code);
  CHECK(error.message.starts_with("lockstep: "));
  CHECK(error.message.find(text) != std::string::npos);
}

TEST_CASE("bad options make calls fail with the reason") {
  const io::real::TestDirectory directory;
  const std::string missing = directory.path("missing");
  const std::string endpoint = "unix://" + missing;
  const std::pair<Client::Options, std::string> cases[] = {
      {{}, "no endpoints"},
      {{.endpoints = {endpoint, "no-port"}}, "not \"no-port\""},
      {{.endpoints = {""}}, "not \"\""},
      {{.endpoints = {"http://a.invalid:1"}, .ca_file = missing}, "would not use TLS"},
      {{.endpoints = {endpoint}, .cert_file = missing}, "together"},
      {{.endpoints = {endpoint}, .ca_file = missing}, missing},
      {{.endpoints = {endpoint}, .cert_file = missing, .key_file = missing}, missing},
  };
  for (const auto& one : cases) {
    Client client("lockstep.Sessions", one.first);
    check_error(error_of(client), Code::invalid_argument, one.second);
  }
}

TEST_CASE("names and types are checked against the descriptors") {
  Client unknown("Sessions", {});
  check_error(error_of(unknown), Code::invalid_argument, "no service \"Sessions\"");
  Client client("lockstep.Sessions", {});
  check_error(error_of(client, "open"), Code::invalid_argument, "its methods are Open, Close");
  check_error(error_of(client, "Close"), Code::invalid_argument, "takes a lockstep.CloseSessionRequest, not a lockstep.OpenSessionRequest");
  check_error(error_of<CloseSessionResponse>(client), Code::invalid_argument, "returns a lockstep.OpenSessionResponse, not a");
}

TEST_CASE("a call without a member times out, and leaves the process as it was") {
  const io::real::TestDirectory directory;
  rlimit original{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &original) == 0);
  rlimit limit{0, original.rlim_max};
  Client client("lockstep.Sessions", {.endpoints = {"unix://" + directory.path("missing")}, .timeout = 50ms});

  REQUIRE(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
  const Error without_descriptors = error_of(client);
  limit.rlim_cur = 100;
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
  check_error(without_descriptors, Code::resource_exhausted, "file descriptor");

  std::signal(SIGPIPE, SIG_DFL);
  Client moved = std::move(client);
  check_error(error_of(moved), Code::deadline_exceeded, "the deadline passed");
  CHECK((std::signal(SIGPIPE, SIG_DFL) == SIG_DFL));
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  CHECK(limit.rlim_cur == 100);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &original) == 0);
}

}  // namespace
}  // namespace lockstep
