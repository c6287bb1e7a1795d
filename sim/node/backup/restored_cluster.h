// sim/node/backup/restored_cluster.h: restores a backup to a cluster of one to three members, in a separate simulated world.
//
// The members are restored and all lose power. They then start, elect a leader, serve and shut down. Each store must match the backup, and what
// the restored cluster has committed since.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/log_entry.h"
#include "core/base/result.h"
#include "core/node/config.h"
#include "core/node/restore/restore.h"
#include "core/node/server/application.h"
#include "core/rpc/status.h"
#include "io/sim/simulation.h"
#include "io/world.h"
#include "storage/sqlite/backend.h"

namespace sim::inline lockstep_internal {

// The rows of one restored member.
class RestoredRows : public sqlite::RowVisitor {
 public:
  virtual ~RestoredRows() = default;
  // Returns how they differ from the backup's after this entry of the restored cluster, or an empty string.
  virtual std::string difference(base::LogIndex applied) const = 0;
};

// One backup of an application.
class Restoration {
 public:
  virtual base::Status restore(const io::World& world, const node::RestoreTarget& target, node::RestoreTimeouts& timeouts) const = 0;
  // `tuning` differs from the default only in the WAL's segment size.
  virtual std::unique_ptr<node::Application> make_application(const io::World& world, const node::Config& config,
                                                              const node::Tuning& tuning) const = 0;
  virtual std::unique_ptr<RestoredRows> make_rows() const = 0;

 protected:
  ~Restoration() = default;
};

inline constexpr std::uint64_t kRestoredMax = 3;  // members

class RestoredMember;

// A function that returns a string returns what is wrong, or an empty one.
class RestoredCluster {
 public:
  // `backup` outlives it.
  RestoredCluster(const Restoration& backup, std::uint64_t seed);
  ~RestoredCluster();

  // Replaces the disks of all members, and starts them.
  std::string restore();
  // One member loses power while the cluster forms.
  void interrupt_start();
  // One member starts late, so the leader waits before it sets the feature level.
  void delay_last_member();
  // One member connects to the others, and is then down for longer than their leader waits for it.
  void lose_last_founder();
  void restart_all();
  std::string wait_until_ready();
  bool is_ready() const;
  std::string stop();
  // Requires: stop() has succeeded.
  std::string compare_stores();

  io::sim::Simulation& simulation() { return simulation_; }
  std::vector<io::Address> addresses() const;
  // Runs the world until the first member has responded, or a timeout has passed.
  rpc::Status call(std::string_view path, const std::string& request, std::string& response);
  // Kills and restarts the member, as Machines::crash_handler() does.
  void crash_handler(const std::string& member);

  // What any member has applied since the last restore.
  struct Applied {
    base::Entry entry;
    base::Hash128 state;
  };
  using Log = std::map<base::LogIndex, Applied>;
  const Log& log() const { return log_; }

 private:
  bool wait_for(bool (RestoredMember::*holds)() const);

  io::sim::Simulation simulation_;
  io::sim::Node& client_ = simulation_.add_node("operator");
  Log log_;
  std::vector<std::unique_ptr<RestoredMember>> members_;
};

// Restores the backup, and compares the stores as soon as all members serve.
std::string difference_when_restored(const Restoration& backup, std::uint64_t seed);

}  // namespace sim
