#include "core/rpc/http.h"

#include <algorithm>
#include <optional>

#include "core/base/number.h"

namespace rpc::inline lockstep_internal {

std::optional<std::string> decode_escapes(std::string_view text, bool plus_is_space) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '+' && plus_is_space) {
      out += ' ';
    } else if (text[at] != '%') {
      out += text[at];
    } else {
      if (text.size() - at < 3) return std::nullopt;
      const std::optional<std::uint8_t> byte = base::parse_number<std::uint8_t>(text.substr(at + 1, 2), 16);
      if (!byte) return std::nullopt;
      out += static_cast<char>(*byte);
      at += 2;
    }
  }
  return out;
}

std::optional<std::string_view> HttpRequest::header(std::string_view name) const {
  for (const HttpHeader& one : headers) {
    if (one.name == name) return one.value;
  }
  return std::nullopt;
}

namespace {

// The first value of that name that `is_wanted`.
template <typename Predicate>
std::optional<std::string> find_value(std::string_view query, std::string_view name, Predicate&& is_wanted) {
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    const std::size_t equals = std::min(pair.find('='), pair.size());
    if (decode_escapes(pair.substr(0, equals), true) != name) continue;
    // One that cannot be read is not there (Go's url.Values).
    std::optional<std::string> value = decode_escapes(pair.substr(std::min(pair.size(), equals + 1)), true);
    if (value && is_wanted(*value)) return value;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> HttpRequest::parameter(std::string_view name) const {
  return find_value(query, name, [](const std::string&) { return true; });
}

bool HttpRequest::has_parameter(std::string_view name, std::string_view value) const {
  return find_value(query, name, [value](const std::string& one) { return one == value; }).has_value();
}

std::string_view http_reason(int status) {
  switch (status) {
    case 200: return "OK";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 413: return "Request Entity Too Large";
    case 417: return "Expectation Failed";
    case 421: return "Misdirected Request";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 505: return "HTTP Version Not Supported";
    default: return "";  // a reason is for people, and may be empty (RFC 9112 §4)
  }
}

HttpResponse http_error(int status, std::string_view text) {
  HttpResponse response;
  response.status = status;
  response.headers.push_back({"X-Content-Type-Options", "nosniff"});
  response.body = std::string(text) + "\n";
  return response;
}

HttpResponse http_refusal(int status, std::string_view why) {
  return http_error(status, std::to_string(status) + " " + std::string(http_reason(status)) + ": " + std::string(why));
}

HttpResponse http_no_memory(std::string_view text) {
  HttpResponse response;
  response.status = 429;
  response.content_type = "application/json";
  response.body = R"({"code":8,"message":")" + std::string(text) + R"("})";
  return response;
}

HttpResponse http_not_found() { return http_error(404, "404 page not found"); }

HttpResponse http_method_not_allowed(std::string_view allowed) {
  HttpResponse response = http_error(405, "Method Not Allowed");
  response.headers.push_back({"Allow", std::string(allowed)});
  return response;
}

}  // namespace rpc
