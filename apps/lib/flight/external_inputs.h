// apps/lib/flight/external_inputs.h: records and replays a member's inputs from outside its world: process statistics, debug tools, DNS lookups
// and cluster discovery.
//
// During recording, these classes forward to the real sources. During a replay, they replace them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/node/cluster/host_names.h"
#include "core/node/config.h"
#include "core/node/discovery/cluster_finder.h"
#include "io/recording/world.h"

namespace flight::inline lockstep_internal {

// The daemon's calls into its member (io::recording::Recording::mark). The numbers are part of the recording format.
enum class Mark : std::uint8_t { start, stop, log_level, addresses, cluster, renewal };

// Wraps `config.process` and `config.tools` so that their results pass through the replay hook. In a replay, both are null on input.
node::Config with_recorded_process(node::Config config, io::ReplayHook& replay_hook, io::recording::Observer& observer);

class RecordedLookups final : public node::HostNames, public node::ClusterFinder, private node::FoundClusterListener {
 public:
  // All arguments must outlive this object. `finder` may be null.
  RecordedLookups(io::recording::Recording& recording, node::HostNames& names, node::ClusterFinder* finder)
      : recording_(&recording), names_(&names), finder_(finder) {}
  RecordedLookups() = default;  // for a replay

  // Delivers a lookup result to the member. `mark` is Mark::addresses or Mark::cluster.
  void deliver(Mark mark, std::string_view bytes);

  void look_up(const std::string& host, node::ResolvedHost& answer) override;
  void cancel(node::ResolvedHost& answer) override;
  void find(const node::Config& self, node::FoundClusterListener& listener) override;
  void stop() override;
  void pass_over() override;

 private:
  struct Waiting final : node::ResolvedHost {
    Waiting(RecordedLookups& of, std::uint64_t place, node::ResolvedHost& to) : lookups(of), number(place), answer(to) {}
    void on_addresses(std::vector<std::string> addresses) override;
    RecordedLookups& lookups;
    const std::uint64_t number;
    node::ResolvedHost& answer;
  };
  void on_cluster_found(base::Result<node::FoundCluster> found) override;
  void record(Mark mark, const std::string& bytes);

  io::recording::Recording* const recording_ = nullptr;
  node::HostNames* const names_ = nullptr;
  node::ClusterFinder* const finder_ = nullptr;
  std::map<std::uint64_t, Waiting> waiting_;
  std::uint64_t lookup_count_ = 0;
  node::FoundClusterListener* listener_ = nullptr;
};

}  // namespace flight
