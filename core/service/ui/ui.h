// core/service/ui/ui.h: a service's /ui.
//
// The page takes its numbers from /metrics. /ui/figures adds what kind each method and table is, and reveals no row, so it is served on
// every listener that serves /metrics.
#pragma once

#include "core/node/server/client_port.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

// With `shows_rows` the page can also list rows (rows_endpoint.h).
void add_ui(node::ClientPort& port, CallContext& context, bool shows_rows);

}  // namespace service
