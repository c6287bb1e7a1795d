// apps/lib/client/endpoint.h: the endpoints that users give to the client library and to the tool.
#pragma once

#include <optional>
#include <string_view>

#include "io/network.h"

namespace lockstep {

// An endpoint: HOST:PORT, with an IPv6 literal in brackets. The prefix `https://` selects TLS. With `wants_tls` every endpoint uses
// TLS, unless it has the prefix `http://`.
//
// An endpoint may also be the path of a member's data directory, or of the administration socket in it, which never uses TLS. A path that
// does not exist yet must begin with `/` or `.`.
std::optional<io::Address> parse_address(std::string_view text, bool wants_tls = false);

}  // namespace lockstep
