#include "apps/lib/hosting/settings/file_text.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "core/base/format.h"
#include "core/base/utf8.h"

namespace hosting::inline lockstep_internal {

base::Result<std::string> clean_text(std::string_view bytes) {
  const std::optional<std::string> decoded = base::decoded_text(bytes);
  if (!decoded) {
    return base::fail(base::Code::invalid,
                      "line 1: the file begins as UTF-16, but is truncated or has other text appended; save it as UTF-8");
  }

  std::string text;
  text.reserve(decoded->size());
  for (std::string_view rest = *decoded; !rest.empty();) {
    if (rest.starts_with("\r\n")) rest.remove_prefix(1);
    const std::size_t size = base::utf8_length(rest);
    if (size == 0 || rest.front() == '\0') {
      const auto line = 1 + std::ranges::count(text, '\n');
      return base::fail(base::Code::invalid, base::format("line {}: the text is not valid UTF-8; save the file as UTF-8", line));
    }
    text.append(rest.front() == '\r' ? "\n" : rest.substr(0, size));
    rest.remove_prefix(size);
  }
  return text;
}

}  // namespace hosting
