#include "core/base/format.h"

namespace base::inline lockstep_internal {

std::string format_arguments(std::string_view pattern, std::format_args arguments) { return std::vformat(pattern, arguments); }

// One write, so that the lines of several processes do not mix on an unbuffered stream.
void print_arguments(std::FILE* stream, std::string_view pattern, std::format_args arguments, std::string_view end) {
  const std::string text = format_arguments(pattern, arguments).append(end);
  std::fwrite(text.data(), 1, text.size(), stream);
}

}  // namespace base
