#include "core/etcd/lock/queue_recipe.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "io/sim/simulation.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;

// A store that has the caller's key with another value, and loses it before it can be changed.
struct ForgetfulServices final : rpc::UnaryHandler, rpc::StreamHandler {
  void handle(rpc::UnaryCall& call, std::string_view bytes) override {
    etcdserverpb::TxnRequest request;
    REQUIRE(request.ParseFromString(std::string(bytes)));
    etcdserverpb::TxnResponse response;
    if (++requests == 1) {
      for (int i = 0; i < 2; ++i) {
        mvccpb::KeyValue& own = *response.add_responses()->mutable_response_range()->add_kvs();
        own.set_key("post/a");
        own.set_value("before");
        own.set_create_revision(7);
      }
    }
    call.respond(response.SerializeAsString());
  }
  rpc::StreamReceiver* open(rpc::StreamCall& /*call*/) override {
    FAIL("nothing is watched");
    return nullptr;
  }

  LocalServices local{*this, *this, *this, *this, *this};
  int requests = 0;
};

struct Campaigner final : QueueRecipeListener {
  void on_first() override { is_first = true; }
  void on_queue_failed(const rpc::Status& status) override { failure = status; }
  bool is_first = false;
  std::optional<rpc::Status> failure;
};

}  // namespace

TEST_CASE("who campaigns again, and whose key goes before the new value is there, is not leader") {  // §13
  io::sim::Simulation sim(1);
  ForgetfulServices services;
  Campaigner campaigner;
  const RememberedCaller caller;
  QueueRecipeListener& listener = campaigner;
  QueueRecipe recipe(sim.add_node("m1").world(), services.local, QueueRecipe::Kind::election, listener);
  recipe.start(caller, "post", 0xa, "after");
  sim.run_for(100ms);
  CHECK_FALSE(campaigner.is_first);
  REQUIRE(campaigner.failure.has_value());
  CHECK_EQ(rpc::to_text(*campaigner.failure), "UNKNOWN: election: not leader");
  CHECK_EQ(services.requests, 2);  // a key of that name would belong to another client, so nothing is deleted
}

}  // namespace etcd
