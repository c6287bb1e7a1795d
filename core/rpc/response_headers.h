// core/rpc/response_headers.h: the headers of a page's answer, in any version of HTTP.
#pragma once

#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/rpc/http.h"

namespace rpc {

// In their order. How long the connection lasts is for HTTP/1 to add. `is_in_parts`: the body follows, and nobody knows its length.
std::vector<HttpHeader> answer_headers_of(const HttpResponse& response, base::WallTime now, bool is_in_parts = false);

// `Sun, 06 Nov 1994 08:49:37 GMT` (RFC 9110 §5.6.7).
std::string http_date(base::WallTime time);

}  // namespace rpc
