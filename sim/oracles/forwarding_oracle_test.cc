#include "sim/oracles/forwarding_oracle.h"

#include <doctest/doctest.h>

namespace sim {
namespace {

struct ForwardingWorld final : Truth {
  std::string durable_bytes(std::string_view /*member*/, std::string_view /*path*/, std::uint64_t /*offset*/,
                            std::uint64_t /*size*/) const override {
    return {};
  }
  bool is_store_durable(std::string_view /*member*/, base::StoreGeneration /*generation*/) const override { return true; }
  base::Duration now() const override { return time; }
  bool has_corrupted(std::string_view from, std::string_view to, base::Duration begin, base::Duration end) const override {
    return from == "m1" && to == corrupted_to && begin <= corrupted_at && corrupted_at < end;
  }

  base::Duration time{};
  std::string_view corrupted_to;  // the receiver of the one corrupted write, if any
  base::Duration corrupted_at{};
};

TEST_CASE("a forwarded proposal must arrive, unless a fault hits it, its connection or its sender") {
  using Step = io::Forwarding::Step;
  ForwardingWorld world;
  Findings findings;
  ForwardingOracle oracle(world, findings);
  io::Recovered leader;
  leader.self = base::MemberId(2);
  oracle.on_event("m2", leader);
  oracle.on_event("m1", io::Forwarding{Step::sent, base::MemberId(2), "put"});
  world.time = ForwardingOracle::kArrivesWithin;
  bool is_lost = false;
  SUBCASE("it arrives") { oracle.on_event("m2", io::Forwarding{Step::received, base::MemberId(1), "put"}); }
  SUBCASE("the connection breaks") { oracle.on_event("m1", io::Forwarding{Step::broken, base::MemberId(2), {}}); }
  SUBCASE("the sender crashes") { oracle.on_crash("m1"); }
  SUBCASE("it may still be in flight") { world.time /= 2; }
  SUBCASE("the network may have corrupted it") { world.corrupted_to = "m2"; }
  SUBCASE("the network corrupts only another link") {
    world.corrupted_to = "m3";
    is_lost = true;
  }
  SUBCASE("the network corrupts its link only after it was due") {
    world.corrupted_to = "m2";
    world.corrupted_at = ForwardingOracle::kArrivesWithin;
    is_lost = true;
  }
  SUBCASE("another one is sent after the corruption has ended") {
    world.corrupted_to = "m2";
    oracle.on_event("m1", io::Forwarding{Step::sent, base::MemberId(2), "delete"});
    world.time *= 2;
    is_lost = true;
  }
  SUBCASE("only another proposal arrives, and only other connections break") {
    oracle.on_event("m2", io::Forwarding{Step::received, base::MemberId(1), "delete"});
    oracle.on_event("m1", io::Forwarding{Step::broken, base::MemberId(3), {}});
    oracle.on_event("m3", io::Forwarding{Step::broken, base::MemberId(2), {}});
    is_lost = true;
  }
  oracle.judge("m1");
  CHECK_EQ(findings.is_clean(), !is_lost);
}

}  // namespace
}  // namespace sim
