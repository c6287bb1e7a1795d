#include "core/rpc/http1_answer.h"

#include "core/base/text.h"
#include "core/rpc/response_headers.h"

namespace rpc::inline lockstep_internal {
namespace {

void append_header(std::string& out, std::string_view name, std::string_view value) { out.append(name).append(": ").append(value).append("\r\n"); }

}  // namespace

void append_http1(std::string& out, const HttpResponse& response, Http1Form form, base::WallTime now) {
  out.append(form.is_1_1 ? "HTTP/1.1 " : "HTTP/1.0 ").append(std::to_string(response.status)).append(" ").append(http_reason(response.status));
  out.append("\r\n");
  for (const HttpHeader& one : answer_headers_of(response, now, form.is_in_parts)) append_header(out, one.name, one.value);
  if (form.is_in_parts && form.is_1_1) append_header(out, "Transfer-Encoding", "chunked");
  // What goes without saying differs between the two versions (RFC 9112 §9.3).
  if (form.is_1_1 && !form.stays_open) append_header(out, "Connection", "close");
  if (!form.is_1_1 && form.stays_open) append_header(out, "Connection", "keep-alive");
  out.append("\r\n");
  if (!form.is_head) out.append(response.body);
}

// Without lengths the end of the connection ends the body.
void append_part(std::string& out, std::string_view part, Http1Form form) {
  if (part.empty()) return;  // that would be the end
  append_part_begin(out, part.size(), form);
  out.append(part);
  append_part_end(out, form);
}

void append_part_begin(std::string& out, std::size_t size, Http1Form form) {
  if (form.is_1_1) out.append(base::hex(size)).append("\r\n");
}

void append_part_end(std::string& out, Http1Form form) {
  if (form.is_1_1) out.append("\r\n");
}

void append_last_part(std::string& out, Http1Form form) {
  if (form.is_1_1) out.append("0\r\n\r\n");
}

}  // namespace rpc
