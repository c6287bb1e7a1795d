// The simulator's reference finds a handler that depends on the order of a protobuf map.
#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <tuple>

#include "lockstep/simulation.h"
#include "script.pb.h"

namespace {

enum class MapUse : std::uint8_t { request, row, sorted, packed };

// A write joins the keys of a map.
template <MapUse kUse>
struct KeyJoiner : lockstep::Service {
  KeyJoiner() : Service("script.Script") { method("Write", &KeyJoiner::write); }
  script::Text write(lockstep::Write& /*at*/, const script::Text& request) {
    last.set(request);
    const script::Text row = last.get();
    std::string keys;
    if constexpr (kUse == MapUse::sorted) {
      for (const auto& entry : lockstep::sorted_map(request.numbers())) keys += entry.first;
    } else if constexpr (kUse == MapUse::packed) {
      google::protobuf::Any any;
      static_cast<void>(any.PackFrom(request));
      keys = any.value();
    } else {
      for (const auto& entry : (kUse == MapUse::row ? row : request).numbers()) keys += entry.first;
    }
    joined.set(keys);
    return {};
  }

  lockstep::Value<script::Text> last{this, "last"};
  lockstep::Value<std::string> joined{this, "joined"};
};

template <MapUse kUse>
std::string counterexample_with_two_keys() {
  lockstep::Simulation<KeyJoiner<kUse>> simulation;
  simulation.action("write", 1, [](lockstep::TestClient& client) {
    script::Text request;
    for (int i = 0; i < 2; ++i) (*request.mutable_numbers())[client.unique()] = i;
    std::ignore = client.call<script::Text>("Write", request);
  });
  return simulation.find_counterexample(20);
}

}  // namespace

TEST_CASE("a handler that iterates over a map is reported, and the advice cures it") {
  for (const std::string& failure : {counterexample_with_two_keys<MapUse::request>(), counterexample_with_two_keys<MapUse::row>()}) {
    CHECK_MESSAGE(failure.starts_with("determinism: "), failure);
    CHECK_MESSAGE(failure.find("lockstep::sorted_map") != std::string::npos, failure);
  }
  CHECK(counterexample_with_two_keys<MapUse::sorted>() == "");
  CHECK(counterexample_with_two_keys<MapUse::packed>() == "");
}
