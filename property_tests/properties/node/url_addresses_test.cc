#include "core/node/cluster/url_addresses.h"

#include <doctest/doctest.h>

#include <optional>
#include <ostream>

#include "core/etcd/testing/test_names.h"
#include "io/sim/simulation.h"

namespace etcd {

namespace {

using namespace std::chrono_literals;

struct Heard {
  void on_addresses_learnt(bool is_over) {
    ++count;
    if (is_over) is_done = true;
  }
  int count = 0;
  bool is_done = false;
};

}  // namespace

TEST_CASE("URLs match when they resolve to the same address") {
  node::UrlAddresses addresses;
  addresses.learn("a", {"10.0.0.1"});
  addresses.learn("10.0.0.1", {"10.0.0.1"});
  addresses.learn("10.0.0.2", {"10.0.0.2"});
  addresses.learn("both", {"10.0.0.1", "10.0.0.2"});
  addresses.learn("127.0.0.1", {"127.0.0.1"});
  addresses.learn("::1", {"::1"});
  addresses.learn("0::1", {"::1"});
  struct Case {
    node::PeerUrls left, right;
    bool are_same;
  };
  const Case cases[] = {
      {{"http://a:1"}, {"http://a:1"}, true},
      {{"http://a:1"}, {"http://10.0.0.1:1"}, true},
      {{"http://a:1"}, {"http://10.0.0.1:2"}, false},
      {{"http://a:1"}, {"https://10.0.0.1:1"}, false},
      {{"http://a:1"}, {"http://10.0.0.2:1"}, false},
      {{"http://a:1"}, {"http://a:1", "http://a:2"}, false},
      {{"http://a:1", "http://a:2"}, {"http://10.0.0.1:2", "http://a:1"}, true},
      {{"http://both:1"}, {"http://10.0.0.2:1"}, true},
      {{"http://both:1", "http://10.0.0.1:1"}, {"http://10.0.0.1:1", "http://10.0.0.2:1"}, true},
      {{"http://[::1]:1"}, {"http://[0::1]:1"}, true},
      {{"http://localhost:1"}, {"http://localhost:1"}, true},
      {{"http://localhost:1"}, {"http://127.0.0.1:1"}, false},  // each machine has its own
      {{"http://unknown:1"}, {"http://unknown:1"}, true},
      {{"http://unknown:1"}, {"http://other:1"}, false},
      {{"no URL"}, {"http://a:1"}, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.left[0]);
    CAPTURE(c.right[0]);
    CHECK_EQ(addresses.are_same(c.left, c.right), c.are_same);
    CHECK_EQ(addresses.are_same(c.right, c.left), c.are_same);
  }
}

TEST_CASE("a name that does not resolve is retried for 30 s") {
  io::sim::Simulation sim(1);
  io::sim::Node& node = sim.add_node("m1");
  testing::TestNames names(node.world());
  names.addresses["a"] = {"10.0.0.1"};
  node::UrlAddresses addresses;
  Heard heard;
  const node::OnAddressesLearnt listener = io::call_to<&Heard::on_addresses_learnt>(&heard);

  node::AddressSearch late(node.world(), names, addresses, listener);
  late.start({"http://a:1", "http://late:1", "http://localhost:1", "http://a:2"});
  sim.run_for(5500ms);
  CHECK_EQ(heard.count, 1);
  CHECK_FALSE(heard.is_done);
  names.addresses["late"] = {"10.0.0.1"};
  sim.run_for(1s);
  CHECK(heard.is_done);
  CHECK(addresses.are_same({"http://a:1"}, {"http://late:1"}));
  CHECK_EQ(names.look_ups, 8);  // a, and seven times the other one

  heard = {};
  node::AddressSearch never(node.world(), names, addresses, listener);
  never.start({"http://never:1"});
  sim.run_for(29s);
  CHECK_FALSE(heard.is_done);
  sim.run_for(1500ms);
  CHECK(heard.is_done);
  CHECK_EQ(heard.count, 1);
}

}  // namespace etcd
