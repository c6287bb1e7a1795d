// sim/oracles/left_log.h: the log that a member left on its disk, for inspections: it names the store that counts.
#pragma once

#include <memory>
#include <optional>

#include "core/base/result.h"
#include "io/callback.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace sim::inline lockstep_internal {

using OnLogRead = io::CallbackOf<void(base::Result<wal::State> state)>;  // once, on a turn of its own

// Reads it as the next incarnation would.
class LeftLog final : private io::Job {
 public:
  LeftLog(const io::World& world, OnLogRead on_read);

 private:
  void run() override;
  void finished() override;

  const io::World& world_;
  const OnLogRead on_read_;
  std::optional<base::Result<wal::Recovered>> recovered_;  // the job's while it runs
  std::unique_ptr<io::WorkQueue> queue_;
};

}  // namespace sim
