// core/rpc/http_syntax.h: the request syntax that the HTTP/1 and HTTP/2 parsers share (RFC 9110).
#pragma once

#include <string>
#include <string_view>

#include "core/rpc/http.h"

namespace rpc::inline lockstep_internal {

// Whether `text` is a valid method or header name.
bool is_token(std::string_view text);
// Whether `c` is a control character, which a header value must not contain.
bool is_control(char c);
// Whether `value` is valid in a Host header.
bool is_host(std::string_view value);

// Sets the path and query of `request`, and sets `host` to the host and port of an absolute target. Returns an error message, or an empty
// string if the target is valid.
std::string_view read_target(std::string_view target, HttpRequest& request, std::string& host);

}  // namespace rpc
