// apps/lib/runs/shell_word.h: quotes any text as one shell word.
#pragma once

#include <string>
#include <string_view>

namespace runs::inline lockstep_internal {

inline std::string shell_word(std::string_view word) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:,=@%+";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string_view::npos) {
    return std::string(word);
  }
  std::string out = "'";
  for (const char letter : word) {
    if (letter == '\'') out += "'\\''";
    else out += letter;
  }
  return out + "'";
}

}  // namespace runs
