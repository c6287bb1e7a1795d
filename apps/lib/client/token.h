// apps/lib/client/token.h: reads the value of --auth-jwt-token, which often comes from `$(cat FILE)`.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/text.h"
#include "core/base/utf8.h"

namespace client::inline lockstep_internal {

// Drops a byte order mark, and white space at both ends. An empty text stands for no token. The error never shows the token.
inline base::Result<std::string> read_token(std::string_view text) {
  if (text.empty()) return std::string();
  text = base::trimmed(base::without_byte_order_mark(text));
  if (text.empty()) return base::fail(base::Code::invalid, "--auth-jwt-token has only white space; give it a token, or omit it");
  if (std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; })) return std::string(text);
  return base::fail(base::Code::invalid,
                    "--auth-jwt-token has a line break or another character that is not printable; save it as one line of ASCII");
}

}  // namespace client
