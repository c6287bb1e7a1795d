#include "core/base/pem_text.h"

#include <algorithm>
#include <optional>
#include <ranges>

#include "core/base/text.h"
#include "core/base/utf8.h"

namespace base::inline lockstep_internal {

namespace {

constexpr std::string_view kBegin = "-----BEGIN ";

}  // namespace

Result<std::string> pem_lines(std::string_view bytes) {
  std::optional<std::string> text = decoded_text(bytes);
  if (!text) return fail(Code::invalid, "begins as UTF-16, but is truncated or has other text appended; save it as UTF-8");
  std::ranges::replace(*text, '\r', '\n');
  std::string lines;
  for (const auto part : std::views::split(*text, '\n')) {
    const std::string_view line = trimmed(std::string_view(part), " \t");
    if (!line.empty()) lines.append(line).push_back('\n');
  }
  return lines;
}

std::string pem_lacks(std::string_view lines, std::string_view wanted) {
  const std::size_t begin = lines.find(kBegin);
  if (begin == std::string::npos) return "has no PEM block: convert it from DER with `openssl`, save it as UTF-8, or use another file";
  const std::size_t end = lines.find("-----", begin + kBegin.size());
  if (end == std::string::npos) return "is truncated inside a PEM block";
  const std::string_view found = lines.substr(begin + kBegin.size(), end - begin - kBegin.size());
  return "has no " + std::string(wanted) + " (found a PEM block of type `" + std::string(found) + "`)";
}

}  // namespace base
