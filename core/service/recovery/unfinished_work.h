// core/service/recovery/unfinished_work.h: all work of a service that waits or has failed, for `doctor`, /ui, alerts and `crashes list`.
#pragma once

#include <list>
#include <vector>

#include "core/service/crash/crashes.pb.h"
#include "core/service/leader/outbox_sender.h"

namespace service::inline lockstep_internal {

using UnfinishedWork = lockstep::ListCrashesResponse::Unfinished;

// No two have the same kind and name.
std::vector<UnfinishedWork> unfinished_work(const CallContext& context, const std::list<OutboxSender>& senders);

// Gives a migration's item its progress, or the row at which it has stopped. That reads the disk, and the error is the disk's.
base::Status explain_migration(Machine& machine, UnfinishedWork& work);
base::Status add_migration_metrics(Machine& machine, node::MetricsText& text);

void add_work_metrics(const std::vector<UnfinishedWork>& work, node::MetricsText& text);

}  // namespace service
