#include "core/node/gateway/json_string.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/number.h"

namespace node::inline lockstep_internal {
namespace {

constexpr std::size_t kUnicodeEscapeSize = std::string_view("\\u0000").size();

// Removes `\u` and four digits from the front of `rest`.
std::optional<std::uint32_t> take_utf16_unit(std::string_view& rest) {
  if (rest.size() < kUnicodeEscapeSize || !rest.starts_with("\\u")) return std::nullopt;
  const std::optional<std::uint32_t> unit = base::parse_number<std::uint32_t>(rest.substr(2, kUnicodeEscapeSize - 2), 16);
  if (unit) rest.remove_prefix(kUnicodeEscapeSize);
  return unit;
}

// A code point above U+FFFF takes two units, a high surrogate and a low one.
std::optional<std::uint32_t> take_code_point(std::string_view& rest) {
  const std::optional<std::uint32_t> high = take_utf16_unit(rest);
  if (!high || *high < 0xD800 || *high >= 0xE000) return high;
  const std::optional<std::uint32_t> low = take_utf16_unit(rest);
  if (*high >= 0xDC00 || !low || *low < 0xDC00 || *low >= 0xE000) return std::nullopt;
  return 0x10000 + ((*high - 0xD800) << 10U) + (*low - 0xDC00);
}

void append_code_point(std::string& text, std::uint32_t code) {
  constexpr std::uint32_t kFirstBytes[] = {0, 0xC0, 0xE0, 0xF0};
  const unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;  // the bytes after the first
  text.push_back(static_cast<char>(kFirstBytes[more] | code >> 6 * more));
  for (unsigned left = more; left > 0; --left) text.push_back(static_cast<char>(0x80U | (code >> 6 * (left - 1) & 0x3FU)));
}

}  // namespace

base::Result<std::string> unescaped_json(std::string_view contents) {
  constexpr std::string_view kNames = "bfnrt\\/\"";
  constexpr std::string_view kMeanings = "\b\f\n\r\t\\/\"";
  std::string text;
  for (std::size_t at = contents.find('\\'); at != std::string_view::npos; at = contents.find('\\')) {
    text.append(contents.substr(0, at));
    contents.remove_prefix(at);
    const std::string_view escape = contents.substr(0, contents.starts_with("\\u") ? kUnicodeEscapeSize : 2);
    if (const std::size_t known = escape.size() == 2 ? kNames.find(escape[1]) : std::string_view::npos; known != std::string_view::npos) {
      text.push_back(kMeanings[known]);
      contents.remove_prefix(2);
    } else if (const std::optional<std::uint32_t> code = take_code_point(contents)) {
      append_code_point(text, *code);
    } else {
      return base::fail(base::Code::invalid, "the escape " + std::string(escape) + " stands for no character; write a backslash as \\\\");
    }
  }
  text.append(contents);
  return text;
}

}  // namespace node
