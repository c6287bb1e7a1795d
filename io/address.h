// io/address.h: an address as people write it: `host:port`, an IPv6 literal in brackets.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/network.h"

namespace io::inline lockstep_internal {

// What to_text() writes; invalid for anything else.
base::Result<Address> parse_address(std::string_view text);

// `http://host:port`, or `https://` where TLS is spoken; of a unix socket `unix://` or `unixs://` and its path.
std::string to_url(const Address& address);

}  // namespace io
