#include "core/etcd/request/simple_tokens.h"

#include <doctest/doctest.h>

#include <string>

#include "io/sim/simulation.h"

namespace etcd {

using namespace std::chrono_literals;

TEST_CASE("a token lives for a time since its last use, and is forgotten afterwards") {
  io::sim::Simulation sim(1);
  io::sim::Node& node = sim.add_node("m1");
  SimpleTokens tokens(node.world(), 10s);
  tokens.add("ann", "t1");
  tokens.add("ann", "t2");
  sim.run_for(6s);
  CHECK_EQ(tokens.find("t1"), "ann");
  sim.run_for(6s);
  CHECK_EQ(tokens.find("t1"), "ann");
  CHECK_FALSE(tokens.find("t2").has_value());
  CHECK_FALSE(tokens.find("t3").has_value());
  sim.run_for(30s);
  CHECK_EQ(tokens.count(), 0);
}

TEST_CASE("revoking a user's tokens does not affect tokens issued later") {
  io::sim::Simulation sim(1);
  io::sim::Node& node = sim.add_node("m1");
  SimpleTokens tokens(node.world(), 10s);
  tokens.add("ann", "t1");
  tokens.add("bob", "t2");
  tokens.forget_user("ann");
  tokens.add("ann", "t3");
  CHECK_FALSE(tokens.find("t1").has_value());
  CHECK_EQ(tokens.find("t2"), "bob");
  CHECK_EQ(tokens.find("t3"), "ann");
  tokens.forget_all();
  CHECK_FALSE(tokens.find("t2").has_value());
  tokens.add("bob", "t4");
  CHECK_EQ(tokens.find("t4"), "bob");
}

}  // namespace etcd
