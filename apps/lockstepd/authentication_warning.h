// apps/lockstepd/authentication_warning.h: logs a warning if authentication is disabled when a member begins to serve.
#pragma once

#include <memory>
#include <string>

#include "core/node/server/application.h"
#include "io/observer.h"

namespace lockstepd {

// Returns an application that behaves like `etcd`, apart from the warning. Requires: etcd::make_application() made `etcd`.
std::unique_ptr<node::Application> with_authentication_warning(std::unique_ptr<node::Application> etcd, io::Observer& observer,
                                                               std::string warning);

}  // namespace lockstepd
