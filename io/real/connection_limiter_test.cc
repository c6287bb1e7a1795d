#include "io/real/connection_limiter.h"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace io::real {

namespace {

struct Waiting final : ConnectionSlotListener {
  void on_slot_free() override { ++notified; }
  int notified = 0;
};

}  // namespace

TEST_CASE("connections leave descriptors for files, and each listener has reserved slots") {
  ConnectionLimiter limiter(1024);
  const auto of_clients = std::make_shared<std::uint64_t>(0);
  const auto of_peers = std::make_shared<std::uint64_t>(0);
  std::vector<ConnectionSlot> clients;
  while (limiter.has_free(*of_clients)) clients.emplace_back(limiter, of_clients);
  CHECK_EQ(clients.size(), 832);
  std::vector<ConnectionSlot> peers;
  while (limiter.has_free(*of_peers)) peers.emplace_back(limiter, of_peers);
  CHECK_EQ(peers.size(), 32);
  CHECK_EQ(limiter.taken(), 864);
}

TEST_CASE("a waiting listener is notified once of the next free slot") {
  ConnectionLimiter limiter(16);
  const auto taken = std::make_shared<std::uint64_t>(0);
  Waiting waiting;
  Waiting gone;
  {
    const ConnectionSlot one(limiter, taken);
    const ConnectionSlot other(limiter, taken);
    limiter.wait(waiting);
    limiter.wait(gone);
    limiter.forget(gone);
  }
  CHECK_EQ(waiting.notified, 1);
  CHECK_EQ(gone.notified, 0);
  CHECK_EQ(*taken, 0);
}

TEST_CASE("a very small descriptor limit is divided too") {
  for (std::uint64_t limit = 4; limit < 200; limit += 7) {
    ConnectionLimiter limiter(limit);
    const auto taken = std::make_shared<std::uint64_t>(0);
    std::vector<ConnectionSlot> all;
    while (limiter.has_free(*taken)) all.emplace_back(limiter, taken);
    CHECK_GE(all.size(), limit / 2);
    CHECK_LT(all.size(), limit);
  }
}

}  // namespace io::real
