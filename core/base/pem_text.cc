#include "core/base/pem_text.h"

#include <algorithm>

namespace base::inline lockstep_internal {

namespace {

constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
constexpr std::string_view kBegin = "-----BEGIN ";

std::string from_utf16(std::string_view text) {
  const std::size_t low = text.front() == '\xFF' ? 0 : 1;  // the byte order
  std::string narrow;
  for (std::size_t at = 2; at + 1 < text.size(); at += 2) narrow += text[at + 1 - low] == '\0' ? text[at + low] : '?';
  return narrow;
}

std::string clean_lines(std::string_view text) {
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::string lines;
  lines.reserve(text.size() + 1);
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const std::size_t first = line.find_first_not_of(" \t");
    if (first == std::string_view::npos) continue;
    line = line.substr(first, line.find_last_not_of(" \t") + 1 - first);
    lines.append(line).push_back('\n');
  }
  return lines;
}

}  // namespace

std::string pem_lines(std::string_view bytes) {
  const bool is_utf16 = bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
  return is_utf16 ? clean_lines(from_utf16(bytes)) : clean_lines(bytes);
}

std::string pem_lacks(std::string_view lines, std::string_view wanted) {
  const std::size_t begin = lines.find(kBegin);
  if (begin == std::string::npos) return "has no PEM block: convert it from DER with `openssl`, or use another file";
  const std::size_t end = lines.find("-----", begin + kBegin.size());
  if (end == std::string::npos) return "is truncated inside a PEM block";
  const std::string_view found = lines.substr(begin + kBegin.size(), end - begin - kBegin.size());
  return "has no " + std::string(wanted) + " (found a PEM block of type `" + std::string(found) + "`)";
}

}  // namespace base
