// sim/etcd/backup/backup_plan.h: clients that save backups, as lines of a trace.
//
//   save 20     a backup of some member; rests so many milliseconds after each piece
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

struct SaveLine {
  std::uint32_t number = 0;  // of the line
  base::Duration at{};
  base::Duration rest{};
};

std::string to_text(const SaveLine& line);
// nullopt: the line is something else. invalid: it looks like one, and is none.
base::Result<std::optional<SaveLine>> parse_save_line(const Operation& line);

// Adds such a client after those that there are, in half of the seeds that have the younger faults (draw_more_faults()). Its last backup is to
// be made `calm_at`.
void draw_backups(io::sim::Decisions& decisions, base::Duration calm_at, Plan& plan);

}  // namespace sim::etcd
