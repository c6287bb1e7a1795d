// sim/etcd/model/alarm_rules.h: models which commands an active alarm blocks.
#pragma once

#include "core/etcd/command.h"
#include "sim/etcd/model/user_model.h"
#include "sim/node/quota/alarm_log.h"

namespace sim::etcd::inline lockstep_internal {

// Returns why the command has no effect, if so. Clears `is_read` if the message cannot be parsed.
ModelNo refused_by(const AlarmLog& alarms, const ::etcd::CommandView& command, bool& is_read);

}  // namespace sim::etcd
