// core/service/testing/features_cluster.h: a cluster of the service in test_features.h, and a stock client's stream.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/service/testing/test_cluster.h"
#include "core/service/testing/test_features.h"

namespace service::testing {

using features::Row;
using Texts = std::vector<std::string>;

inline Row row(std::string key, std::string value = {}, std::string owner = {}, std::string name = {}) {
  Row made;
  made.set_key(std::move(key));
  made.set_value(std::move(value));
  made.set_owner(std::move(owner));
  made.set_name(std::move(name));
  return made;
}

inline Row counted(std::string key, std::uint32_t count, std::string owner = {}) {
  Row made = row(std::move(key), {}, std::move(owner));
  made.set_count(count);
  return made;
}

// One attempt on a connection of its own. It also serves for unary calls whose metadata matters.
struct TestStream final : rpc::ClientCall {
  TestStream(const io::World& world, const io::Address& address, rpc::ChannelOptions options) : channel(world, address, options, nullptr) {}
  ~TestStream() { channel.cancel(*this); }
  void on_metadata(std::string_view name, std::string_view value) override {
    if (name.starts_with("lockstep-") && name != rpc::kErrorOriginName) metadata = value;
  }
  void on_message(std::string_view bytes) override {
    REQUIRE(rows.emplace_back().ParseFromString(std::string(bytes)));
    values.push_back(rows.back().value());
  }
  void on_status(const rpc::Status& status) override { end = rpc::to_text(status); }

  rpc::Channel channel;
  std::string metadata;
  std::vector<Row> rows;
  Texts values;
  std::optional<std::string> end;
};

class FeaturesCluster : public TestCluster {
 public:
  explicit FeaturesCluster(
      std::size_t size, const lockstep::ServiceFactory& make_service = [] { return std::make_unique<Features>(); })
      : TestCluster(size, make_service) {}

  std::unique_ptr<TestStream> open(std::size_t member, const std::string& method, const Row& request, const rpc::CallOptions& options = {},
                                   rpc::ChannelOptions channel = {}) {
    auto stream = std::make_unique<TestStream>(client.world(), address(member), channel);
    stream->channel.open_stream("/features.Rows/" + method, options, *stream);
    stream->channel.send(*stream, request.SerializeAsString());
    stream->channel.half_close(*stream);
    return stream;
  }
  // The last response's value, or `CODE: message`.
  std::string outcome(const TestStream& call) {
    wait_until([&] { return call.end.has_value(); });
    return call.end->starts_with("OK") && !call.values.empty() ? call.values.back() : *call.end;
  }
  std::string run(std::size_t member, const std::string& method, const Row& request, const rpc::CallOptions& options = {}) {
    return outcome(*open(member, method, request, options));
  }
  void put(std::size_t member, const Row& request) { REQUIRE_EQ(run(member, "Put", request), ""); }
  std::string get(std::size_t member, std::string key) { return run(member, "Get", row(std::move(key))); }

  void restart(std::size_t member, const lockstep::ServiceFactory& make_service) {
    members[member]->crash();
    members[member]->make_service = make_service;
    start();
  }
  void isolate(std::size_t member) {
    std::vector<io::sim::Node*> others;
    for (const auto& other : members) {
      if (other != members[member]) others.push_back(&other->machine);
    }
    sim.partition({{&members[member]->machine}, others});
  }
  // Returns 0 if the member has no such sample.
  double metric(std::size_t member, const std::string& sample) {
    const std::string text = members[member]->server->metrics();
    const std::size_t at = text.find("\n" + sample + " ");
    return at == std::string::npos ? 0 : std::stod(text.substr(at + sample.size() + 2, 30));
  }
  // Lets time pass until the member's metric is zero, and returns its longest turn meanwhile.
  base::Duration wait_while(std::size_t member, const std::string& sample) {
    base::Duration longest{};
    const auto note_turn = [&] {
      longest = std::max(longest, members[member]->machine.host().last_turn().spent());
      return false;
    };
    for (int i = 0; i < 1000 && metric(member, sample) > 0; ++i) static_cast<void>(sim.run_until(note_turn, 100ms));
    REQUIRE_EQ(metric(member, sample), 0);
    return longest;
  }
};

}  // namespace service::testing
