// core/service/validation.h: checks a service's definition, also against its .proto file, before anything runs it.
#pragma once

#include "core/base/result.h"
#include "lockstep/service.h"

namespace service::inline lockstep_internal {

// `invalid` says what the service's author must change.
base::Status validate(lockstep::Service& service);

}  // namespace service
