// core/rpc/http_syntax.h: how a request is spelled in any version of HTTP (RFC 9110), for those who read one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/rpc/http.h"

namespace rpc {

// A method, or the name of a header.
bool is_token(std::string_view text);
// It has no place in the value of a header.
bool is_control(char c);
// What a Host header may say.
bool is_host(std::string_view value);

// All of it, without a sign or a space; nullopt beyond 64 bits.
std::optional<std::uint64_t> parse_number(std::string_view text, int base);

// Gives `request` its path and query, and `host` the host and port of an absolute target. Returns what is wrong with the target; empty:
// nothing is.
std::string_view read_target(std::string_view target, HttpRequest& request, std::string& host);

}  // namespace rpc
