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

  base::Duration time{};
};

TEST_CASE("a forwarded proposal must arrive, unless a fault hits it, its connection or its sender") {
  using Step = io::Forwarding::Step;
  ForwardingWorld world;
  Findings findings;
  ForwardingOracle oracle(world, findings);
  oracle.on_event("m1", io::Forwarding{Step::sent, base::MemberId(2), "put"});
  world.time = ForwardingOracle::kArrivesWithin;
  base::Duration corrupts_until{};
  bool is_lost = false;
  SUBCASE("it arrives") { oracle.on_event("m2", io::Forwarding{Step::received, base::MemberId(1), "put"}); }
  SUBCASE("the connection breaks") { oracle.on_event("m1", io::Forwarding{Step::broken, base::MemberId(2), {}}); }
  SUBCASE("the sender crashes") { oracle.on_crash("m1"); }
  SUBCASE("it may still be in flight") { world.time /= 2; }
  SUBCASE("the network may have corrupted it") { corrupts_until = std::chrono::seconds(1); }
  SUBCASE("another one is sent after the corruption has ended") {
    corrupts_until = std::chrono::seconds(1);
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
  oracle.judge("m1", corrupts_until);
  CHECK_EQ(findings.is_clean(), !is_lost);
}

}  // namespace
}  // namespace sim
