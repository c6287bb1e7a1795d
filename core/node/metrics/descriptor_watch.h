// core/node/metrics/descriptor_watch.h: warns when the process runs short of file descriptors, without which a member cannot accept connections.
#pragma once

#include <memory>

#include "core/node/request/background_task.h"
#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

std::unique_ptr<BackgroundTask> make_descriptor_watch(Context& context);

}  // namespace node
