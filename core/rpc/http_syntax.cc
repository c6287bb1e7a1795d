#include "core/rpc/http_syntax.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"

namespace rpc::inline lockstep_internal {
namespace {

bool is_token_letter(char c) {
  if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) return true;
  return std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;  // RFC 9110 §5.6.2
}

bool is_target_letter(char c) { return c > ' ' && c < 0x7f && c != '#'; }  // a fragment is never sent

bool is_host_letter(char c) {
  if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) return true;
  return std::string_view("!$%&'()*+-.:;=[]_~").find(c) != std::string_view::npos;  // RFC 3986 §3.2.2, without the comma of a list
}

// A name or a bracketed address, with an optional port of digits (RFC 3986 §3.2).
bool is_target_host(std::string_view host) {
  const bool is_bracketed = host.starts_with('[');
  const std::size_t end = host.find_first_of(is_bracketed ? "]" : ":[]%");
  if (end == std::string_view::npos) return !is_bracketed && is_host(host);
  if (is_bracketed && host.find(':') > end) return false;  // only IPv6 addresses have brackets
  const std::string_view port = host.substr(is_bracketed ? end + 1 : end);
  return is_host(host) && (port.empty() || (port.front() == ':' && port.find_first_not_of("0123456789", 1) == std::string_view::npos));
}

}  // namespace

bool is_token(std::string_view text) { return !text.empty() && std::all_of(text.begin(), text.end(), is_token_letter); }

bool is_control(char c) { return (static_cast<unsigned char>(c) < 0x20 && c != '\t') || c == 0x7f; }

bool is_host(std::string_view value) { return std::all_of(value.begin(), value.end(), is_host_letter); }

// Accepts a path, an absolute URL or `*` (RFC 9112 §3.2). The authority form of CONNECT is not supported.
std::string_view read_target(std::string_view target, HttpRequest& request, std::string& host) {
  if (target.empty() || !std::all_of(target.begin(), target.end(), is_target_letter)) return "empty or invalid request target";
  if (target == "*") {
    request.path = target;
    return {};
  }
  const std::size_t scheme_end = target.find("://");
  const std::string scheme = scheme_end == std::string_view::npos ? "" : base::lower(target.substr(0, scheme_end));
  if (scheme == "http" || scheme == "https") {
    target.remove_prefix(scheme_end + 3);
    const std::string_view authority = target.substr(0, target.find_first_of("/?"));
    target.remove_prefix(authority.size());
    host = authority.substr(authority.rfind('@') + 1);  // without a user name and password; npos + 1 is 0
    if (!is_target_host(host) || authority.find_first_of("\"<>\\^`{|}") != std::string_view::npos)
      return "malformed host in the request target";
  } else if (target.front() != '/') {
    return "the request target is not a path";
  }
  const std::size_t path_end = std::min(target.find('?'), target.size());
  std::optional<std::string> path = decode_escapes(target.substr(0, path_end), false);
  if (!path) return "invalid percent-encoding in the path";
  request.path = path->empty() ? "/" : std::move(*path);
  request.query = target.substr(std::min(path_end + 1, target.size()));
  return {};
}

}  // namespace rpc
