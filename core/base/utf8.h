// core/base/utf8.h: checks, repairs and converts to UTF-8. Overlong forms, surrogates and code points above U+10FFFF are invalid.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace base::inline lockstep_internal {

inline constexpr std::string_view kReplacementCharacter = "\xEF\xBF\xBD";  // U+FFFD

// The length in bytes of the first character of `text`, or 0 if `text` does not begin with a valid one.
std::size_t utf8_length(std::string_view text);

bool is_utf8(std::string_view text);

// Replaces each invalid byte with U+FFFD, as Go's encoders do.
std::string to_valid_utf8(std::string_view text);

std::string_view without_byte_order_mark(std::string_view text);

// Returns the text of a file without its byte order mark. If that is the mark of UTF-16, which Windows PowerShell writes, the text is
// converted to UTF-8, and invalid UTF-16 gives nullopt. Other bytes are neither changed nor checked.
std::optional<std::string> decoded_text(std::string_view bytes);

}  // namespace base
