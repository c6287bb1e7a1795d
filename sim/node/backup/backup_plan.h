// sim/node/backup/backup_plan.h: the plan lines of clients that save backups.
//
//   save 20         saves a backup from some member, and pauses for 20 milliseconds after each chunk
//   save 20 stale   likewise, and accepts the member's own state, as --allow-stale and etcd's clients do
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

struct SaveLine {
  std::uint32_t number = 0;  // the line's number
  base::Duration at{};
  base::Duration rest{};
  bool allows_stale = false;
};

std::string to_text(const SaveLine& line);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<SaveLine>> parse_save_line(const Operation& line);

// Appends such a client in half of the seeds that have the additional faults (draw_more_faults()). It requests its last backup at
// `calm_at`.
void draw_backups(io::sim::Decisions& decisions, base::Duration calm_at, Plan& plan);

}  // namespace sim
