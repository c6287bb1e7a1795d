// core/rpc/http1_answer.h: the bytes of an answer to an HTTP/1 request.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/rpc/http.h"

namespace rpc::inline lockstep_internal {

struct Http1Form {
  bool is_1_1 = true;       // of the request
  bool is_head = false;     // no body, although its headers speak of it
  bool stays_open = false;  // afterwards
  bool is_in_parts = false;  // append_part() follows, any number of times, and append_last_part()
};

inline constexpr std::string_view kHttp1Continue = "HTTP/1.1 100 Continue\r\n\r\n";

// Appends.
void append_http1(std::string& out, const HttpResponse& response, Http1Form form, base::WallTime now);

void append_part(std::string& out, std::string_view part, Http1Form form);
// What goes before and after a part whose bytes the caller appends. Requires: `size` is not 0.
void append_part_begin(std::string& out, std::size_t size, Http1Form form);
void append_part_end(std::string& out, Http1Form form);
void append_last_part(std::string& out, Http1Form form);

}  // namespace rpc
