// sim/service/model/steady_authenticator.h: makes a user's authenticator a function of the credentials alone.
//
// An authenticator may have state, such as a rate limit or a cache. But the oracles must know each call's caller, whichever member receives
// it. So a new object of the service decides once for each set of credentials, and all members and clients get that result.
#pragma once

#include "lockstep/service.h"

namespace sim::service::inline lockstep_internal {

// Copies of the result share its decisions. Requires: the services have a working authenticator.
lockstep::Authenticator steady_authenticator(lockstep::ServiceFactory make_service);

}  // namespace sim::service
