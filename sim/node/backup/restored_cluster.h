// sim/node/backup/restored_cluster.h: restores a backup to a cluster of one to three members, in a separate simulated world.
//
// The members are restored and all lose power. They then start, elect a leader, serve and shut down. Each store must match the backup.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "core/node/config.h"
#include "core/node/restore/restore.h"
#include "core/node/server/application.h"
#include "io/world.h"
#include "storage/sqlite/backend.h"

namespace sim::inline lockstep_internal {

// The rows of one restored member.
class RestoredRows : public sqlite::RowVisitor {
 public:
  virtual ~RestoredRows() = default;
  // Returns how they differ from the backup's, or an empty string.
  virtual std::string difference() const = 0;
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

// Returns what is wrong, or an empty string.
std::string difference_when_restored(const Restoration& backup, std::uint64_t seed);

}  // namespace sim
