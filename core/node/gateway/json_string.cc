#include "core/node/gateway/json_string.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/number.h"
#include "core/base/text.h"
#include "core/base/utf8.h"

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

// It has no branch, so that the compiler can test a block of bytes at once.
unsigned char plain_bit(char c) {
  const auto bit = [](bool holds) { return static_cast<unsigned char>(holds); };
  return bit(static_cast<unsigned char>(c - ' ') < 0x5F) & bit(c != '"') & bit(c != '\\') & bit(c != '<') & bit(c != '>');
}

// The number of bytes at the front that no style escapes.
std::size_t plain_size(std::string_view text) {
  constexpr std::size_t kBlockBytes = 16;
  const char* const bytes = text.data();
  std::size_t size = 0;
  for (; size + kBlockBytes <= text.size(); size += kBlockBytes) {
    unsigned char are_plain = 1;
    for (std::size_t i = 0; i < kBlockBytes; ++i) are_plain &= plain_bit(bytes[size + i]);
    if (are_plain == 0) break;
  }
  while (size < text.size() && plain_bit(bytes[size]) != 0) ++size;
  return size;
}

void append_character(std::string& out, std::string_view character, JsonEscapes escapes) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
  constexpr std::string_view kNames = "\"\\bfnrt";
  const auto last = static_cast<unsigned char>(character.back());
  const bool is_control = character.size() == 1 || (character.front() == '\xC2' && last < 0xA0);
  const bool is_separator = character == "\u2028" || character == "\u2029";
  if (const std::size_t at = last < 0x80 ? kEscaped.find(character.front()) : std::string_view::npos; at != std::string_view::npos)
    out.append({'\\', kNames[at]});
  else if (last < 0x20 || (is_control && escapes == JsonEscapes::also_markup))
    out.append("\\u00").append(base::to_hex(character.substr(character.size() - 1)));
  else if (is_separator && escapes == JsonEscapes::also_markup) out.append(last == 0xA8 ? "\\u2028" : "\\u2029");
  else out.append(character);
}

}  // namespace

bool append_json_characters(std::string& out, std::string_view text, JsonEscapes escapes) {
  bool is_valid = true;
  while (!text.empty()) {
    const bool is_plain = plain_bit(text.front()) != 0;
    const std::size_t size = is_plain ? plain_size(text) : base::utf8_length(text);
    if (is_plain) out.append(text.substr(0, size));
    else if (size > 0) append_character(out, text.substr(0, size), escapes);
    else out.append(base::kReplacementCharacter);
    is_valid = is_valid && size > 0;
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return is_valid;
}

void append_json_text(std::string& out, std::string_view text) {
  out.push_back('"');
  append_json_characters(out, text, JsonEscapes::required);
  out.push_back('"');
}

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
