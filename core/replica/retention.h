// core/replica/retention.h: decides how much of the log to retain after the store has made it durable. It has no state.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/ids.h"
#include "core/raft/log.h"
#include "core/replica/options.h"
#include "core/replica/state_machine.h"

namespace replica::inline lockstep_internal {

class Retention {
 public:
  // It is a view for one decision. All references outlive it.
  Retention(const raft::Log& log, const Options& options, const StateMachine& machine) : log_(log), options_(options), machine_(machine) {}

  // Whether the log is so full that the store should sync. That of a busy cluster is always half full, and if each entry beyond that
  // requested a sync, the store would do nothing else.
  bool needs_durable_store() const { return is_past(5); }
  // The last entry to drop, or nullopt if there is nothing worth dropping. It is not above `durable`, unless it is dropped already.
  std::optional<base::LogIndex> surplus_through(base::LogIndex durable, bool is_alone) const;

 private:
  std::uint64_t bytes_max() const;
  bool is_past(std::uint64_t eighths) const;

  const raft::Log& log_;
  const Options& options_;
  const StateMachine& machine_;
};

}  // namespace replica
