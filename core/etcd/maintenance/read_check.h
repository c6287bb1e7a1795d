// core/etcd/maintenance/read_check.h: checks that this member can read its own store.
#pragma once

#include <string>

#include "core/etcd/request/service_context.h"

namespace etcd {

// Reads the first key, without its value. Returns the error's text, or an empty string on success.
std::string read_something(ServiceContext& context);

}  // namespace etcd
