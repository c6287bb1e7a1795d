// core/node/request/http_host.h: which hosts an HTTP request without TLS may name. The check prevents DNS rebinding (server/http_access.h).
#pragma once

#include <string_view>

#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

// Removes the port, and the brackets of an IPv6 address.
std::string_view host_without_port(std::string_view host);

// Requires: `host` has no port.
bool serves_host(const Context& context, std::string_view host);

}  // namespace node
