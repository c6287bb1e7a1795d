// core/etcd/errors.h: the errors of core/node/errors.h, under the names that etcd's services and token providers use.
#pragma once

#include <span>

#include "core/node/errors.h"

namespace etcd::inline lockstep_internal {

using node::ErrorId;
using node::kErrorCount;
using node::to_status;
using node::wire_error;
using node::WireError;

// All errors of lockstepd, in the order of their numbers.
inline std::span<const WireError> all_errors() { return node::kNumberedErrors; }

}  // namespace etcd
