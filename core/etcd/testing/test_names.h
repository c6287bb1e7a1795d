// core/etcd/testing/test_names.h: a fake resolver of host names for the simulated world.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/node/cluster/host_names.h"
#include "io/world.h"

namespace etcd::testing {

class TestNames final : public node::HostNames {
 public:
  explicit TestNames(const io::World& world) : world_(world) {}

  void look_up(const std::string& host, node::ResolvedHost& answer) override {
    ++look_ups;
    if (waiting_.empty()) world_.loop.on_next_turn(hook_);
    waiting_.emplace_back(&answer, host);
  }
  void cancel(node::ResolvedHost& answer) override {
    std::erase_if(waiting_, [&answer](const auto& one) { return one.first == &answer; });
  }

  std::map<std::string, std::vector<std::string>> addresses;  // by host; other names do not resolve
  int look_ups = 0;

 private:
  void on_end_of_turn() {
    if (waiting_.empty()) return;
    const auto [answer, host] = waiting_.front();
    waiting_.erase(waiting_.begin());
    if (!waiting_.empty()) world_.loop.on_next_turn(hook_);
    answer->on_addresses(addresses[host]);  // last, because it may start another lookup
  }

  const io::World& world_;
  std::vector<std::pair<node::ResolvedHost*, std::string>> waiting_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace etcd::testing
