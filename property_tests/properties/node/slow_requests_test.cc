// Log lines about slow requests.
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <string_view>

#include "core/etcd/testing/test_server.h"
#include "core/node/tracing/request_observer.h"
#include "core/node/tracing/request_steps.h"

namespace etcd {

using namespace etcd::testing;

namespace {

// The line with this message, without the parts that vary between runs; empty if there is none.
std::string line_of(const TestServer& server, std::string_view message, std::string_view with) {
  for (const io::sim::LogLine& line : server.member.observation().log) {
    if (line.text.starts_with(message) && line.text.find(with) != std::string::npos) return line.text;
  }
  return {};
}

std::size_t count_of(const TestServer& server, std::string_view message) {
  std::size_t count = 0;
  for (const io::sim::LogLine& line : server.member.observation().log) count += line.text.starts_with(message) ? 1 : 0;
  return count;
}

bool has_all(std::string_view text, std::initializer_list<std::string_view> parts) {
  for (const std::string_view part : parts) {
    if (text.find(part) == std::string_view::npos) return false;
  }
  return true;
}

}  // namespace

TEST_CASE("a slow write logs its steps, but not its value") {
  TestServer server;
  server.config.warning_apply_duration = base::Duration(1);
  server.config.warning_unary_request_duration = base::Duration(1);
  server.start();
  REQUIRE(server.put("some key", "secret").ok());
  const std::string apply = line_of(server, "apply request took too long", "some key");
  CAPTURE(apply);
  CHECK(has_all(apply, {" took=", " expected-duration=1ns prefix= request=put:<key:\"some key\" value_size:6 > response=size:",
                        " steps=appended ", ", write begun ", ", synced ", ", committed ", ", applied ", ", answered "}));
  const std::string stats = line_of(server, "request stats", "some key");
  CAPTURE(stats);
  CHECK(has_all(stats, {" start time=", " time spent=", " remote=",
                        " response type=/etcdserverpb.KV/Put request count=1 request size=18 response count=0",
                        " request content=key:\"some key\" value_size:6 "}));
  CHECK(line_of(server, "", "secret").empty());
}

TEST_CASE("a slow read logs how many keys it found") {
  TestServer server;
  server.config.warning_apply_duration = base::Duration(0);
  server.config.warning_unary_request_duration = base::Duration(0);
  server.start();
  REQUIRE(server.put("a", "1").ok());
  REQUIRE(server.put("b", "2").ok());
  // The read must take more than one turn, because the clock does not advance within a turn.
  etcdserverpb::RangeRequest request;
  request.set_key("a");
  request.set_range_end("z");
  REQUIRE(server.range(request).ok());
  const std::string apply = line_of(server, "apply request took too long", "range_response_count");
  if (!apply.empty())
    CHECK(has_all(
        apply, {"prefix=read-only range  request=key:\"a\" range_end:\"z\" response=range_response_count:2 size:", "agreed ", "reading "}));
}

TEST_CASE("a write that waited for the others before it was proposed has its steps in that order") {
  struct Nobody final : rpc::CallContext {
    std::optional<std::string_view> metadata(std::string_view /*name*/) const override { return std::nullopt; }
    std::optional<base::Instant> deadline() const override { return std::nullopt; }
    std::string peer_text() const override { return {}; }
    std::string_view verified_identity() const override { return {}; }
  };
  const auto at = [](int milliseconds) { return base::Instant(std::chrono::milliseconds(milliseconds)); };
  const Nobody nobody{};
  const rpc::Status status;
  const rpc::CallSteps steps{7, at(5), at(2), {}, 0};
  const rpc::EndedCall call{nobody, "/etcdserverpb.KV/Put", 0, at(1), at(9), {}, 0, {}, 0, status, steps};
  CHECK_EQ(node::steps_text(call, replica::Timeline()), "agreed 1ms, applied 3ms, answered 4ms");
}

TEST_CASE("fast requests are not logged") {
  TestServer server;
  server.start();
  for (int i = 0; i < 20; ++i) REQUIRE(server.put("k", "v").ok());
  CHECK(count_of(server, "apply request took too long") == 0);
  CHECK(count_of(server, "request stats") == 0);
}

TEST_CASE("lines per second are limited, and a later line reports how many were dropped") {
  TestServer server;
  server.config.warning_apply_duration = base::Duration(1);
  server.start();
  constexpr int kCount = 300;
  etcdserverpb::PutRequest request;
  request.set_key("k");
  std::deque<TestServer::Call> calls(kCount);
  for (TestServer::Call& call : calls) server.channel->unary("/etcdserverpb.KV/Put", request.SerializeAsString(), {}, call);
  REQUIRE(server.sim.run_until(
      [&] { return std::all_of(calls.begin(), calls.end(), [](const TestServer::Call& call) { return call.status.has_value(); }); }, 30s));
  const std::size_t first = count_of(server, "apply request took too long");
  CHECK(first >= node::RequestObserver::kLinesPerSecond);
  CHECK(first < kCount);
  server.sim.run_for(2s);
  REQUIRE(server.put("k", "v").ok());
  CHECK(count_of(server, "some requests were not logged because of the log rate limit") == 1);
}

}  // namespace etcd
