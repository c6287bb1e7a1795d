// apps/flight/external_inputs.h: what a daemon's member is given besides its world: figures and tools of the process, host names, its cluster.
//
// The same object stands between them and the member while it is recorded, and in their place while it is replayed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/etcd/cluster/host_names.h"
#include "core/etcd/config.h"
#include "core/etcd/discovery/cluster_finder.h"
#include "io/recording/world.h"

namespace flight {

// What the daemon does with its member (io::tape::Recording::mark). The numbers are part of the format.
enum class Mark : std::uint8_t { start, stop, log_level, addresses, cluster };

// With a process and tools whose answers go through the witness. Those that `config` has are null in a replay.
etcd::ServerConfig with_taped_process(etcd::ServerConfig config, io::ReplayHook& replay_hook, io::recording::Observer& observer);

class RecordedLookups final : public etcd::HostNames, public etcd::ClusterFinder, private etcd::FoundClusterListener {
 public:
  // All outlive it. `finder` may be null.
  RecordedLookups(io::recording::Recording& recording, etcd::HostNames& names, etcd::ClusterFinder* finder)
      : recording_(&recording), names_(&names), finder_(finder) {}
  RecordedLookups() = default;  // of a replay

  // Tells the member an answer: Mark::addresses or Mark::cluster.
  void deliver(Mark mark, std::string_view bytes);

  void look_up(const std::string& host, etcd::ResolvedHost& answer) override;
  void cancel(etcd::ResolvedHost& answer) override;
  void find(const etcd::ServerConfig& self, etcd::FoundClusterListener& listener) override;
  void stop() override;
  void pass_over() override;

 private:
  struct Waiting final : etcd::ResolvedHost {
    Waiting(RecordedLookups& of, std::uint64_t place, etcd::ResolvedHost& to) : lookups(of), number(place), answer(to) {}
    void on_addresses(std::vector<std::string> addresses) override;
    RecordedLookups& lookups;
    const std::uint64_t number;
    etcd::ResolvedHost& answer;
  };
  void on_cluster_found(base::Result<etcd::FoundCluster> found) override;
  void record(Mark mark, const std::string& bytes);

  io::recording::Recording* const recording_ = nullptr;
  etcd::HostNames* const names_ = nullptr;
  etcd::ClusterFinder* const finder_ = nullptr;
  std::map<std::uint64_t, Waiting> waiting_;
  std::uint64_t lookup_count_ = 0;
  etcd::FoundClusterListener* listener_ = nullptr;
};

}  // namespace flight
