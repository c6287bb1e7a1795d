// apps/lib/runs/campaign/commands.h: the commands `campaign` and `merge` (docs/service/campaigns.md).
#pragma once

#include "apps/lib/runs/command_table.h"
#include "apps/runs/program.h"

namespace runs::campaign::inline lockstep_internal {

// `program` must outlive the command.
Command campaign_command(const Program& program);
Command merge_command();

}  // namespace runs::campaign
