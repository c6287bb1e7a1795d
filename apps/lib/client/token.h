// apps/lib/client/token.h: reads the value of --auth-jwt-token, which often comes from `$(cat FILE)`.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace client::inline lockstep_internal {

// Drops a byte order mark, and white space at both ends. An empty text stands for no token. The error never shows the token.
inline base::Result<std::string> read_token(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  constexpr std::string_view kSpace = " \t\r\n";
  if (text.empty()) return std::string();
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  text = text.substr(0, text.find_last_not_of(kSpace) + 1);
  if (text.empty()) return base::fail(base::Code::invalid, "--auth-jwt-token has only white space; give it a token, or omit it");

  text.remove_prefix(text.find_first_not_of(kSpace));
  if (std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; })) return std::string(text);
  return base::fail(base::Code::invalid,
                    "--auth-jwt-token has a line break or another character that is not printable; save it as one line of ASCII");
}

}  // namespace client
