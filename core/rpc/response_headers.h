// core/rpc/response_headers.h: builds the headers of an HTTP response, for any HTTP version.
#pragma once

#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/rpc/http.h"

namespace rpc::inline lockstep_internal {

// Returns the headers in order. HTTP/1 adds the Connection header itself. `is_in_parts`: the body is streamed, with an unknown length.
std::vector<HttpHeader> answer_headers_of(const HttpResponse& response, base::WallTime now, bool is_in_parts = false);

// `Sun, 06 Nov 1994 08:49:37 GMT` (RFC 9110 §5.6.7).
std::string http_date(base::WallTime time);

}  // namespace rpc
