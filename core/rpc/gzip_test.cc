#include "core/rpc/gzip.h"

#include <doctest/doctest.h>

#include <deque>

#include "core/rpc/compression.h"
#include "io/sim/simulation.h"
#include "property_tests/property.h"

namespace rpc {
namespace {

using Outcome = Gunzip::Outcome;
using namespace std::chrono_literals;

constexpr std::size_t kAnyWork = 1U << 30U;

std::string packed(std::string_view message) {
  Gzip gzip;
  return std::string(gzip.pack({message}));
}

Outcome unpack(Gunzip& gunzip, std::string_view bytes, std::size_t size_max) {
  gunzip.begin(size_max);
  std::size_t work = kAnyWork;
  return gunzip.run(bytes, work);
}

}  // namespace

PROPERTY("a message survives gzip, in whatever parts it is given, and however little is done at once") {
  property_tests::property("unpack(pack(a + b)) == a + b", [](const std::string& a, const std::string& b, std::uint8_t step) {
    Gzip gzip;
    const std::string bytes(gzip.pack({a, b}));
    Gunzip gunzip;
    gunzip.begin(a.size() + b.size());
    std::string_view rest = bytes;
    Outcome outcome = Outcome::more;
    while (outcome == Outcome::more) {
      std::size_t work = 1U + step;
      outcome = gunzip.run(rest, work);
    }
    RC_ASSERT(outcome == Outcome::whole);
    RC_ASSERT(gunzip.message() == a + b);
  });
}

TEST_CASE("decompression buffers no more than the limit") {
  const std::string bomb = packed(std::string(50'000'000, '\0'));
  CHECK_LT(bomb.size(), 500'000);
  Gunzip gunzip;
  CHECK_EQ(unpack(gunzip, bomb, 100'000), Outcome::too_large);
  CHECK_LE(gunzip.message().size(), 100'000);
  const std::string exact = packed(std::string(100'000, 'x'));
  CHECK_EQ(unpack(gunzip, exact, 100'000), Outcome::whole);
  CHECK_EQ(unpack(gunzip, exact, 99'999), Outcome::too_large);
  CHECK_EQ(unpack(gunzip, packed(""), 0), Outcome::whole);
}

TEST_CASE("invalid or truncated gzip is reported as damaged") {
  const std::string whole = packed("a message of some length");
  Gunzip gunzip;
  for (std::size_t size = 0; size < whole.size(); ++size)
    CHECK_EQ(unpack(gunzip, std::string_view(whole).substr(0, size), 100), Outcome::damaged);
  for (std::size_t at : {0U, 2U, 12U, 30U, 35U}) {  // magic, method, data, checksum, length
    std::string changed = whole;
    changed[at] = static_cast<char>(changed[at] ^ 0x55);
    CHECK_EQ(unpack(gunzip, changed, 100), Outcome::damaged);
  }
  CHECK_EQ(unpack(gunzip, whole + "x", 100), Outcome::damaged);
  CHECK_EQ(unpack(gunzip, whole, 100), Outcome::whole);  // the decompressor is still usable
}

TEST_CASE("several members of one file are one message") {
  Gunzip gunzip;
  CHECK_EQ(unpack(gunzip, packed("one, ") + packed("") + packed("two"), 100), Outcome::whole);
  CHECK_EQ(gunzip.message(), "one, two");
}

namespace {

struct Waiting final : CompressionListener {
  void on_unpacked(Outcome with, std::string_view bytes) override {
    job.reset();
    outcome = with;
    size = bytes.size();
  }
  void on_packed(std::vector<std::string> parts) override {
    job.reset();
    for (const std::string& part : parts) packed += part;
  }
  std::unique_ptr<CompressionJob> job;
  Outcome outcome = Outcome::more;
  std::size_t size = 0;
  std::string packed;
};

}  // namespace

TEST_CASE("a turn decompresses a limited number of bytes in total, and no job starves") {
  io::sim::Simulation sim(1);
  Compression compression(sim.add_node("server").world().loop);
  constexpr std::size_t kSizeMax = 2U << 20U;
  const std::string bomb = packed(std::string(10'000'000, '\0'));
  const std::string fits = packed(std::string(kSizeMax, 'x'));
  std::deque<Waiting> waiting(40);
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    CHECK_EQ(compression.unpack(i % 2 == 0 ? bomb : fits, kSizeMax, waiting[i], waiting[i].job), Outcome::more);
  }
  waiting[0].job.reset();  // in the middle of it
  waiting[5].job.reset();
  int turns = 0;
  for (; waiting.back().outcome == Outcome::more; ++turns) {
    REQUIRE(turns < 10'000);
    sim.step();
  }
  CHECK_GT(turns, 38 * 20);  // each turn handles a tenth of a megabyte
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    CAPTURE(i);
    if (i == 0 || i == 5) {
      CHECK_EQ(waiting[i].outcome, Outcome::more);
    } else {
      CHECK_EQ(waiting[i].outcome, i % 2 == 0 ? Outcome::too_large : Outcome::whole);
    }
  }
  CHECK_EQ(waiting.back().size, kSizeMax);
}

TEST_CASE("a response is compressed while its turn has allowance left") {
  io::sim::Simulation sim(1);
  Compression compression(sim.add_node("server").world().loop);
  const std::string message(10'000, 'x');
  int count = 0;
  while (compression.pack({message})) ++count;
  CHECK_EQ(count, 4);
  sim.run_for(1ms);
  CHECK(compression.pack({message}).has_value());
  CHECK_FALSE(compression.pack({""}).has_value());  // an empty message cannot get shorter
}

TEST_CASE("a compressed response has the length that the replay hook returns") {
  struct Replayed final : io::ReplayHook {
    std::uint64_t number(std::uint64_t /*found*/) override { return 77; }
  } replay_hook;
  io::sim::Simulation sim(1);
  Compression compression(sim.add_node("server").world().loop, replay_hook);
  CHECK_EQ(compression.pack({"a value"}).value().size(), 77);
}

TEST_CASE("a large response is compressed over several turns, and others after it") {
  io::sim::Simulation sim(1);
  Compression compression(sim.add_node("server").world().loop);
  std::deque<Waiting> waiting(3);
  std::string whole;
  for (std::int64_t i = 0; i < 300'000; ++i) whole += std::to_string(i * 7919 % 1'000'003);  // about 2 MB that compress badly
  for (Waiting& each : waiting) each.job = compression.pack_large({whole.substr(0, 1'000'000), "", whole.substr(1'000'000)}, each);
  for (int i = 0; i < 10; ++i) sim.step();
  waiting[0].job.reset();  // in the middle of it
  int turns = 0;
  for (; waiting.back().packed.empty(); ++turns) {
    REQUIRE(turns < 10'000);
    sim.step();
  }
  CHECK_GT(turns, 50);
  CHECK(waiting[0].packed.empty());
  for (int i = 1; i < 3; ++i) {
    Gunzip gunzip;
    CHECK_EQ(unpack(gunzip, waiting[static_cast<std::size_t>(i)].packed, whole.size()), Outcome::whole);
    CHECK((gunzip.message() == whole));
  }
}

}  // namespace rpc
