// lockstep::TestService, and the findings that it shares with the simulator.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>

#include "apps/examples/queue/queue.h"
#include "core/service/testing/test_features.h"
#include "lockstep/test_service.h"

namespace service::testing {

namespace {

using namespace std::chrono_literals;
using features::Row;

#define CHECK_FAILS(step, text) CHECK_THROWS_WITH_AS(static_cast<void>(step), doctest::Contains(text), lockstep::TestFailure)

// Stores the result of a function.
struct Storing : lockstep::Service {
  explicit Storing(std::int64_t (*its_function)()) : Service("features.Rows", 3), function(its_function) { method("Put", &Storing::put); }
  Row put(lockstep::Write& /*at*/, const Row& request) {
    stored.set(function());
    return request;
  }
  std::int64_t (*const function)();
  lockstep::Value<std::int64_t> stored{this, "stored"};
};

std::int64_t store(std::int64_t (*function)()) {
  lockstep::TestService<Storing> test([function] { return std::make_unique<Storing>(function); });
  test.call<Row>("Put");
  return test.value<std::int64_t>("stored");
}

}  // namespace

TEST_CASE("a waiting call is woken by a write, and by a timer at its deadline") {
  lockstep::TestService<jobs::Queue> test;
  CHECK(test.call<jobs::TakeResponse>("Take").error().code == lockstep::Code::deadline_exceeded);
  const auto first = test.start<jobs::TakeResponse>("Take");
  const auto second = test.start<jobs::TakeResponse>("Take");
  const std::uint64_t id = test.call<jobs::PutResponse>("Put", "body: 'a'")->id();
  CHECK(first.result()->attempt() == 1);
  test.advance(30s - 1ns);
  CHECK(second.is_waiting());
  test.advance(5s);
  CHECK(second.result()->attempt() == 2);
  CHECK(test.rows<std::uint64_t, lockstep::Time>("taken").at(id) == lockstep::Time(60s));
}

TEST_CASE("an upgrade keeps rows, requests and streams, runs the hooks, and leaves its indexes to the tasks") {
  lockstep::TestService<Features> test([] { return std::make_unique<Features>(1); });
  test.call<Row>("Load", "key: 'k' owner: 'o' count: 300");
  test.call<Row>("Send", "key: 'sent' owner: 'o7'");
  lockstep::Stream<Row> versions = test.stream<Row>("Watch", "key: 'versions'");
  CHECK(versions.next().value().value() == "1");
  CHECK(!versions.next());
  CHECK_FAILS(test.upgrade([] { return std::make_unique<Storing>(nullptr); }), "members would refuse this build");

  test.upgrade<Features>();
  CHECK(versions.next().value().value() == "12");
  const auto named = test.start<Row>("Put", "key: 'n' name: 'unique'");
  CHECK(named.is_waiting());
  CHECK_FAILS(test.respond("sends", "ok"), "call run_tasks() first");
  CHECK(test.run_tasks(1) == 1);
  CHECK(test.run_tasks() > 0);
  CHECK(named.result());
  test.respond("sends", "ok");
  CHECK(test.read([](const Features& service) { return service.rows.get("sent").value(); }).value() == "ok!");

  lockstep::Stream<Row> owned = test.stream<Row>("Owned", "owner: 'o7'");
  CHECK(owned.next().value().key() == "k7");
  CHECK(!owned.next());
  CHECK(!owned.error());
}

TEST_CASE("a unit test follows the authenticator and idempotency keys") {
  lockstep::TestService<Features> test([] {
    auto service = std::make_unique<Features>();
    service->idempotency_keys(lockstep::since(1), {.lifetime = 1min});
    service->authenticate_with([](const lockstep::Metadata& metadata) -> lockstep::Result<std::string> {
      if (metadata.bearer_token().empty()) return lockstep::Error{lockstep::Code::unauthenticated, "no token"};
      return std::string(metadata.bearer_token());
    });
    return service;
  });
  CHECK(test.call<Row>("Put").error().message == "no token");
  test.set_metadata("authorization", "Bearer ann");
  CHECK(test.call<Row>("Put")->owner() == "ann");

  test.set_metadata("idempotency-key", "k");
  const std::string first = test.call<Row>("Send")->key();
  CHECK(test.call<Row>("Send")->key() == first);
  CHECK(test.call<Row>("Put").error().code == lockstep::Code::invalid_argument);
  test.advance(1min);
  CHECK(test.call<Row>("Send")->key() != first);
}

TEST_CASE("a service without idempotency keys refuses a write that has one") {
  lockstep::TestService<Features> test;
  test.set_metadata("idempotency-key", "k");
  CHECK(test.call<Row>("Put").error().code == lockstep::Code::unimplemented);
}

TEST_CASE("a wrong step of a unit test says what is wrong") {
  lockstep::TestService<Features> test;
  CHECK_FAILS(test.call<Row>("Putt"), "no handler for the method");
  CHECK_FAILS(test.call<jobs::Job>("Put"), "returns features.Row");
  CHECK_FAILS(test.call<Row>("Watch"), "use stream()");
  CHECK_FAILS(test.call<Row>("Put", "kye: 1"), "in protobuf text");
  CHECK_FAILS(test.call<Row>("Put", "value: 'fail'")->key(), "ABORTED: failed");
  CHECK(doctest::toString(test.call<Row>("Put", "value: 'fail'")) == "ABORTED: failed");
  CHECK_FAILS(test.keys<int>("rows"), "another type of keys");
  CHECK_FAILS(test.respond("sends", 1), "another type of responses");
  CHECK_FAILS(test.fail("sends"), "no request at position 0");
  CHECK_FAILS(test.advance(-1s), "not negative");
  CHECK_FAILS(store([] { return std::optional<std::int64_t>().value(); }), "threw an exception");
}

TEST_CASE("a handler whose effect depends on the system's clock or randomness is named") {
  using Number = std::int64_t;
  CHECK_FAILS(store([]() -> Number { return std::chrono::system_clock::now().time_since_epoch() / 24h; }),
              "with std::chrono::system_clock");
  CHECK_FAILS(store([]() -> Number { return std::chrono::steady_clock::now().time_since_epoch() / 24h; }),
              "with std::chrono::steady_clock");
  CHECK_FAILS(store([]() -> Number { return std::rand(); }), "from rand()");
  const auto has_time_left = []() -> Number {
    const auto end = std::chrono::steady_clock::now() + 50s;
    return std::chrono::steady_clock::now() < end;
  };
  CHECK_FAILS(store(has_time_left), "with std::chrono::steady_clock");
  // Only on one day of the week, and only since the year 2001.
  CHECK_FAILS(store([]() -> Number { return std::chrono::system_clock::now().time_since_epoch() / 24h % 7 == 3; }), "system's clock");
  CHECK_FAILS(store([]() -> Number { return std::chrono::system_clock::now().time_since_epoch() > 1'000'000'000s; }), "system's clock");
  CHECK(store([]() -> Number { return std::chrono::steady_clock::now().time_since_epoch() < std::chrono::years(200); }) == 1);
}

TEST_CASE("text is shown as text, and other bytes as escapes") {
  lockstep::TestService<Features> test;
  test.call<Row>("Put", R"x(key: 'café (東京)' value: '\\303 \033')x");
  CHECK(doctest::String(test.history().c_str()) ==
        doctest::Contains(R"x(rows["café (東京)"] = {key: "café (東京)" value: "\\303 \033"})x"));
  CHECK(lockstep::detail::string_text("\xc3 \" ) \xc2\x9b") == R"("\303 \" \051 \302\233")");
  CHECK(lockstep::detail::string_text(std::string(159, 'a') + "éé").ends_with("aé ...\""));
}

}  // namespace service::testing
