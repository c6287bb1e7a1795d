// apps/lockstep/cluster/commands.h: the commands that show and change the members and alarms of any cluster.
#pragma once

#include "apps/lib/runs/command_table.h"

namespace lockstep {

runs::Command found_command();
runs::Command status_command();
runs::Command member_list_command();
runs::Command member_add_command();
runs::Command member_promote_command();
runs::Command member_update_command();
runs::Command member_remove_command();
runs::Command alarm_disarm_command();

// These commands apply only to services (crash_commands.cc).
runs::Command crashes_list_command();
runs::Command crashes_enable_command();
runs::Command crashes_retry_work_command();
runs::Command crashes_discard_work_command();
runs::Command upgrade_status_command();
runs::Command upgrade_finalize_command();
runs::Command upgrade_ignore_tasks_command();
runs::Command snapshot_release_command();

}  // namespace lockstep
