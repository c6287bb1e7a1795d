#include "lockstep/text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/api/short_text.h"
#include "core/base/utf8.h"

namespace lockstep::detail {

namespace {

constexpr std::size_t kTextBytesMax = 160;

bool has_paired_parentheses(std::string_view text) {
  int depth = 0;
  for (const char c : text) {
    if (c == '(') ++depth;
    if (c == ')' && --depth < 0) return false;
  }
  return depth == 0;
}

// Control characters, line separators and the marks that reverse text would garble a terminal.
bool is_printable(std::string_view character) {
  const auto is_in = [character](std::string_view first, std::string_view last) { return first <= character && character <= last; };
  // NOLINTNEXTLINE(misc-misleading-bidirectional): they are escaped here
  const bool moves_text = is_in("\xe2\x80\xa8", "\xe2\x80\xae") || is_in("\xe2\x81\xa6", "\xe2\x81\xa9");
  return character >= " " && !is_in("\x7f", "\xc2\x9f") && !moves_text;
}

// Bytes that are not printable UTF-8 get protobuf's octal escapes. The characters in `quoted` get a backslash.
std::string escaped(std::string_view text, std::string_view quoted) {
  const bool keeps_parentheses = has_paired_parentheses(text.substr(0, kTextBytesMax));
  std::string out;
  std::size_t at = 0;
  while (at < std::min(text.size(), kTextBytesMax)) {
    const std::string_view character = text.substr(at, base::utf8_length(text.substr(at)));
    if (is_printable(character) && (keeps_parentheses || (character != "(" && character != ")"))) {
      out.append(quoted.find(character) != std::string_view::npos ? "\\" : "").append(character);
      at += character.size();
    } else {
      const unsigned byte = static_cast<std::uint8_t>(text[at++]);
      out += "\\" + std::to_string(byte >> 6U) + std::to_string((byte >> 3U) & 7U) + std::to_string(byte & 7U);
    }
  }
  return at < text.size() ? out + " ..." : out;
}

// Protobuf text has an octal escape for each byte above 127, in strings and in bytes.
std::string with_raw_high_bytes(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size() && out.size() < 2 * kTextBytesMax;) {
    const std::string_view escape = text.substr(at, 4);
    if (escape.size() == 4 && (escape.starts_with("\\2") || escape.starts_with("\\3"))) {
      out += static_cast<char>((escape[1] - '0') * 64 + (escape[2] - '0') * 8 + (escape[3] - '0'));
      at += escape.size();
    } else {
      const std::size_t size = text[at] == '\\' ? 2 : 1;
      out += text.substr(at, size);
      at += size;
    }
  }
  return out;
}

}  // namespace

std::string string_text(std::string_view bytes) { return "\"" + escaped(bytes, "\"\\") + "\""; }

std::string message_text(const google::protobuf::Message& message) {
  return "{" + escaped(with_raw_high_bytes(short_text(message)), "") + "}";
}

std::string duration_text(std::chrono::nanoseconds time) {
  std::string digits = std::to_string(time.count());
  const std::size_t sign = time.count() < 0 ? 1 : 0;
  if (digits.size() < sign + 10) digits.insert(sign, sign + 10 - digits.size(), '0');
  digits.insert(digits.size() - 9, ".");
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.back() == '.') digits.pop_back();
  return digits + "s";
}

}  // namespace lockstep::detail
