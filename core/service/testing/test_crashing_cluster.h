// core/service/testing/test_crashing_cluster.h: a cluster of the script service whose handlers can crash, under a supervisor.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "core/service/crash/crashes.pb.h"
#include "core/service/testing/test_script.h"

namespace service::testing {

inline bool is_later_in_log(const RunningHandler& handler) { return handler.name == "Later" && handler.kind == "write"; }

class CrashingCluster : public ScriptCluster {
 public:
  // At first the method Later crashes everywhere, but not in its trial. It takes the same requests as Write.
  explicit CrashingCluster(std::size_t size) : ScriptCluster(size), crash_counts(size) {
    for (std::size_t i = 0; i < size; ++i) {
      members[i]->make_service = [] { return std::make_unique<Script>(2); };
      members[i]->options.handler_watch = std::make_shared<Watch>(*this, i);
    }
  }

  std::function<bool(std::size_t member, const RunningHandler& handler)> has_bug = [](std::size_t, const RunningHandler& handler) {
    return is_later_in_log(handler);
  };
  std::vector<int> crash_counts;  // by member

  std::unique_ptr<TestCall> begin_later(std::size_t member, std::string steps, const rpc::CallOptions& options = {}) {
    return begin_call(member, "/script.Script/Later", text(std::move(steps)).SerializeAsString(), options);
  }
  int crash_count() const { return std::reduce(crash_counts.begin(), crash_counts.end()); }
  // Waits for at least so many crashes, and until the members serve again.
  void wait_for_crashes(int count) {
    wait_until([&] { return crash_count() >= count; });
    sim.run_for(15s);
    wait_until_ready();
  }
  // Waits until the running members have recovered from their crashes.
  void wait_until_ready() {
    const auto is_ready = [](const auto& member) { return member->server == nullptr || member->is_ready; };
    wait_until([&] { return restarting_ == 0 && std::all_of(members.begin(), members.end(), is_ready); });
  }
  void deploy(std::size_t member, const std::string& build) {
    members[member]->crash();
    members[member]->options.config.build = build;
    members[member]->start();
  }

  lockstep::ListCrashesResponse list(std::size_t member) {
    const auto response = call<lockstep::ListCrashesResponse>(member, "/lockstep.Crashes/List", lockstep::ListCrashesRequest());
    REQUIRE(static_cast<bool>(response));
    return *response;
  }
  bool decide(std::size_t member, const std::string& method, const google::protobuf::Message& request) {
    return static_cast<bool>(call<lockstep::CrashesResponse>(member, "/lockstep.Crashes/" + method, request));
  }

 private:
  struct Watch final : HandlerWatch {
    Watch(CrashingCluster& its_cluster, std::size_t its_member) : cluster(its_cluster), member(its_member) {}
    void enter(const RunningHandler& handler) override {
      io::sim::Node& machine = cluster[member].machine;
      if (died_in == machine.incarnation() || !cluster.has_bug(member, handler)) return;
      died_in = machine.incarnation();
      if (handler.record) REQUIRE(write_crash_record(machine.world().disk, *handler.record).has_value());
      ++cluster.crash_counts[member];
      ++cluster.restarting_;
      cluster.sim.at(machine.die(), [this] {
        cluster[member].crash();
        cluster[member].start();
        --cluster.restarting_;
      });
    }
    void leave() override {}

    CrashingCluster& cluster;
    const std::size_t member;
    std::uint64_t died_in = 0;  // an incarnation
  };

  int restarting_ = 0;
};

}  // namespace service::testing
