// property_tests/process/service/features_simulation.h: a workload that uses every feature of the framework, on few keys.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "core/service/testing/test_features.h"
#include "lockstep/simulation.h"

namespace service::testing {

struct FirstFeatures : Features {
  FirstFeatures() : Features(1) {}
};

struct FeaturesSimulation : lockstep::Simulation<Features> {
  using Row = features::Row;

  explicit FeaturesSimulation(std::function<std::unique_ptr<Features>()> make = make_throwing) : Simulation(std::move(make)) {
    upgrade_from<FirstFeatures>();
    fake(&Features::sends, [](lockstep::TestContext& test, const Row& /*row*/, const lockstep::Delivery& /*delivery*/) {
      using Response = lockstep::Result<std::string>;
      return test.chance(10) ? Response(lockstep::Error{}) : Response(std::to_string(test.between(0, 9)));
    });
    add_call("Put", 12);
    add_call("Erase", 2);
    add_call("Send", 3);
    add_call("Await", 1);
    add_call("Get", 1);
    action("take", 1, [](lockstep::TestClient& client) { static_cast<void>(client.call<Row>("Take", draw_prefix(client))); });
    action("purge", 1, [](lockstep::TestClient& client) { static_cast<void>(client.call<Row>("Purge", draw_prefix(client))); });
    action("stale", 4, [](lockstep::TestClient& client) {
      const Row row = draw_row(client);
      if (client.chance(70)) static_cast<void>(client.call<Row>("Put", row));
      static_cast<void>(client.call_stale<Row>(client.chance(90) ? "Get" : "Await", row));
    });
    action("watch", 1, [](lockstep::TestClient& client) { read_some(client, "Watch", draw_row(client)); });
    action("list", 1, [](lockstep::TestClient& client) { read_some(client, "List", draw_prefix(client)); });
    action("feed", 1, [](lockstep::TestClient& client) { read_some(client, "Feed", draw_owner(client)); });
    action("owned", 1, [](lockstep::TestClient& client) { read_some(client, "Owned", draw_owner(client)); });
    action("report", 2, [](lockstep::TestClient& client) {
      static_cast<void>(client.call<Row>("Report", client.chance(50) ? draw_prefix(client) : draw_owner(client)));
    });
    action("export", 2, [](lockstep::TestClient& client) { read_some(client, "Export", {}); });
    eventually("the outbox is empty", [](const Features& features) { return features.sends.empty(); });
  }

  // The services of the first version and of KeysSimulation wait for the disk instead.
  static std::unique_ptr<Features> make_throwing() {
    auto service = std::make_unique<Features>();
    service->reads_may_throw();
    return service;
  }

  void add_call(const std::string& method, std::uint32_t weight) {
    action(method, weight, [method](lockstep::TestClient& client) { static_cast<void>(client.call<Row>(method, draw_row(client))); });
  }

  static Row draw_owner(lockstep::TestClient& client) {
    Row row;
    row.set_owner(client.pick({"", "ann", "bob"}));
    return row;
  }

  static Row draw_prefix(lockstep::TestClient& client) {
    Row row;
    row.set_key(client.pick({"a", "b", "c", "a1"}));
    row.set_count(client.between(0U, 3U));
    return row;
  }

  static Row draw_row(lockstep::TestClient& client) {
    Row row = draw_owner(client);
    row.set_key(client.pick({"a", "b", "c"}));
    row.mutable_key()->append(std::to_string(client.between(0, 5)));
    row.set_value(client.chance(90) ? client.unique() : client.pick({"fail", "secret", "same", "same"}));
    if (client.chance(15)) row.mutable_value()->append(300, '.');  // fills the window of a stream
    if (client.chance(30)) row.set_name(client.pick({"x", "y", "z"}));
    return row;
  }

  static void read_some(lockstep::TestClient& client, const std::string& method, const Row& request) {
    lockstep::Stream<Row> stream = client.stream<Row>(method, request);
    for (int count = client.between(1, 4); count > 0 && stream.next(); --count) {
      if (client.chance(10)) client.sleep(std::chrono::milliseconds(client.between(1, 1000)));
    }
  }
};

// Version 2 also has idempotency keys. The simulator gives them to any write, and one action repeats a write with a key of its own.
struct KeysSimulation : FeaturesSimulation {
  KeysSimulation() : FeaturesSimulation(make_with_keys) {
    action("send-twice", 3, [](lockstep::TestClient& client) {
      const Row row = draw_row(client);
      client.set_metadata("idempotency-key", client.unique());
      const lockstep::Result<Row> first = client.call<Row>("Send", row);
      client.sleep(std::chrono::milliseconds(client.pick({0, 0, 300, 3000})));
      const lockstep::Result<Row> second = client.call<Row>("Send", row);
      if (first && second) client.check(first->key() == second->key(), "a retry gets the first response");
    });
  }

  static std::unique_ptr<Features> make_with_keys() {
    auto service = std::make_unique<Features>();
    service->idempotency_keys(lockstep::since(2));
    return service;
  }
};

}  // namespace service::testing
