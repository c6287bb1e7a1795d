// lockstep::Simulation without a cluster: its checks, and its errors for bugs in a workload. ../../properties/planted has more.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <iterator>
#include <string>
#include <tuple>
#include <utility>

#include "jobs.pb.h"
#include "lockstep/simulation.h"
#include "lockstep/text.h"
#include "sim/service/model/line.h"
#include "sim/service/model/rows.h"

namespace {

using jobs::PutRequest;
using jobs::PutResponse;
using lockstep::TestClient;
using namespace std::chrono_literals;

// Each Put adds to a total, which a timer clears ten minutes later.
template <std::uint32_t kVersion = 1, bool kTestsVersion = true>
struct Tally : lockstep::Service {
  Tally() : Service("jobs.Queue", kVersion) { method("Put", &Tally::put); }
  PutResponse put(lockstep::Write& at, const PutRequest& request) {
    total.set(total.get() + (kTestsVersion ? at.version : kVersion));
    if (request.body() != "no timer") timers.set({"clear", 1}, at.now + 10min);
    PutResponse response;
    response.set_id(total.get());
    return response;
  }
  void clear(lockstep::Write& /*at*/, const std::tuple<std::string, int>& /*key*/) { total.set(0); }

  lockstep::Value<std::uint64_t> total{this, "total"};
  lockstep::Timers<std::tuple<std::string, int>> timers{this, "timers", &Tally::clear};
};

lockstep::Result<PutResponse> put(TestClient& client, const std::string& body = {}) {
  PutRequest request;
  request.set_body(body);
  return client.call<PutResponse>("Put", request);
}

template <typename S = Tally<>>
lockstep::Simulation<S> with_action(std::function<void(TestClient&)> body = [](TestClient& client) { std::ignore = put(client); }) {
  lockstep::Simulation<S> simulation;
  simulation.action("act", 1, std::move(body));
  return simulation;
}

template <typename S>
void check_fails(const lockstep::Simulation<S>& simulation, const std::string& expected) {
  const std::string failure = simulation.find_counterexample();
  CHECK_MESSAGE(failure.find(expected) != std::string::npos, failure);
}

}  // namespace

TEST_CASE("an action gets the same choices and results each time it runs, and its memory changes once") {
  const auto act = [](TestClient& client) {
    int& count = client.memory<int>();
    const int before = count++;
    const auto first = put(client, client.unique() + std::to_string(client.between(-5, 5)));
    client.sleep(1ms);
    const auto second = put(client, client.pick({"a", "b"}));
    client.memory<std::string>() += "x";
    client.check(first && second && !client.is_unknown(), "calls succeed without faults");
    client.check(std::ssize(client.memory<std::string>()) == before + 1, "each action counts once");
    client.check(client.between(3, 3) == 3 && client.between(1s, 2s) >= 1s && !client.chance(0) && client.chance(100), "ranges hold");
  };
  CHECK(with_action(act).find_counterexample() == "");
}

TEST_CASE("a bug in an action is reported with what to do") {
  int outside = 0;
  const std::pair<std::function<void(TestClient&)>, std::string> cases[] = {
      {[&](TestClient& client) { std::ignore = put(client, std::to_string(++outside)); }, "keep state only in client.memory()"},
      {[&](TestClient& client) { outside++ % 2 == 0 ? client.sleep(1s) : void(); }, "ended earlier when it ran again"},
      {[](TestClient& client) { std::ignore = client.call<PutResponse>("put", PutRequest()); }, "has no handler of that name"},
      {[](TestClient& client) { std::ignore = client.call<PutRequest>("Put", PutRequest()); }, "returns jobs.PutResponse"},
      {[](TestClient& client) { std::ignore = put(client).error(); }, "threw an exception"},
      {[](TestClient& client) { client.between(2, 1); }, "an empty range"},
      {[](TestClient& client) { client.pick(std::string()); }, "no choices"},
      {[](TestClient& client) { client.reached("typo"); }, "declare it with Simulation::sometimes()"},
      {[](TestClient& client) { client.check(put(client)->id() < 3, "it is small"); },
       "\"it is small\" does not hold (after Put {}: {id: 3})"},
      {[](TestClient& client) {
         try {
           client.sleep(1s);
         } catch (...) {
           return;
         }
       },
       "do not use `catch (...)`"},
  };
  for (const auto& [action, expected] : cases) check_fails(with_action(action), expected);
}

TEST_CASE("a simulation that cannot run is rejected with its cause") {
  struct OtherTimers : lockstep::Service {
    OtherTimers() : Service("jobs.Queue") { method("Put", &OtherTimers::put); }
    PutResponse put(lockstep::Write& /*at*/, const PutRequest& /*request*/) { return {}; }
    lockstep::Timers<int> timers{this, "other", [](OtherTimers&, lockstep::Write&, int) {}};
  };
  check_fails(lockstep::Simulation<Tally<>>(), "add one with Simulation::action()");
  const std::pair<std::function<void(lockstep::Simulation<Tally<>>&)>, std::string> cases[] = {
      {[](auto& simulation) { simulation.action("act", 1, [](TestClient&) {}); }, "two actions are named"},
      {[](auto& simulation) { simulation.action("two words", 1, [](TestClient&) {}); }, "needs a name of one ASCII word"},
      {[](auto& simulation) { simulation.template model<OtherTimers>(); }, "the service has no timers of that name"},
      {[](auto& simulation) { simulation.template upgrade_from<Tally<>>(); }, "needs a lower version"},
  };
  for (const auto& [change, expected] : cases) {
    auto simulation = with_action();
    change(simulation);
    check_fails(simulation, expected);
  }
}

TEST_CASE("a liveness condition may wait for timers of any length, and fails with the rows that remain") {
  auto simulation = with_action();
  simulation.eventually("it is cleared", [](const Tally<>& tally) { return tally.total.get() == 0; });
  CHECK(simulation.find_counterexample() == "");
  simulation.action("forget", 1, [](TestClient& client) { std::ignore = put(client, "no timer"); });
  check_fails(simulation, "\"it is cleared\" does not become true, although the clients have stopped and no timer is left (total = 1)");
}

TEST_CASE("an invariant sees cluster time, and its failure names the rows that changed") {
  auto simulation = with_action();
  simulation.always("no timer is far away", [](const Tally<>& tally, const lockstep::Read& at) {
    return tally.timers.empty() || tally.timers.first()->second < at.now + 10min;
  });
  check_fails(simulation, "(after Put {}: {id: 1} with total = 1, timers[<\"clear\", 1>] = 6");
}

TEST_CASE("a new release must wait for its version before it changes a write") {
  auto careful = with_action<Tally<2, true>>();
  careful.upgrade_from<Tally<1>>();
  CHECK(careful.find_counterexample() == "");
  auto hasty = with_action<Tally<2, false>>();
  hasty.upgrade_from<Tally<1>>();
  check_fails(hasty, "adopted the new version (Put {} gives {id: 2} instead of {id: 1})");
}

TEST_CASE("values have a short text without parentheses") {
  using lockstep::detail::value_text;
  CHECK(value_text(lockstep::Time(1500ms)) == "1.5s");
  CHECK(value_text(lockstep::Duration(-1)) == "-0.000000001s");
  CHECK(value_text(lockstep::Duration(20s)) == "20s");
  CHECK(value_text(std::pair(std::string("a)\xff"), -3)) == "<\"a\\051\\377\", -3>");
  CHECK(value_text(std::string(1000, 'x')).size() < 200);
  Tally<> tally;
  const sim::service::Tables found = {{"total", {{"", lockstep::detail::encode(std::uint64_t{2})}}}};
  CHECK(sim::service::difference_text(lockstep::detail::definition_of(tally), found, {}) == "total is 2 instead of missing");
}

TEST_CASE("a plan's line is written as it was read, or rejected") {
  const sim::service::Workload workload = *sim::service::Workload::make(with_action().workload());
  for (const std::string text : {"act 20ms #7", "act 1ms @m2 #0", "Put 5ms body: \"a b\"", "Put 5ms @m3", "$noop 4000ms"}) {
    CHECK(to_text(**parse_line(workload, 3, text)) == text);
  }
  for (const std::string text : {"other 20ms #7", "act 0ms #7", "act 5ms @2 #7", "act 5ms #x", "act 5ms", "Put 5ms unknown: 1"}) {
    CHECK_MESSAGE(!parse_line(workload, 3, text).has_value(), text);
  }
  CHECK(!parse_line(workload, 3, "member voter")->has_value());
}
