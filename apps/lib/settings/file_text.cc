#include "apps/lib/settings/file_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/base/utf8.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr char32_t kNoCharacter = 0xFFFFFFFF;  // no character

unsigned byte_at(std::string_view text, std::size_t at) { return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U; }

// Removes one UTF-8 character from the front of `text`. Returns kNoCharacter if the bytes are invalid.
char32_t take_utf8(std::string_view& text) {
  const unsigned first = byte_at(text, 0);
  const std::size_t size = base::utf8_length(text);
  if (size == 0) return kNoCharacter;
  char32_t character = size == 1 ? first : first & (0xFFU >> (size + 1));
  for (std::size_t i = 1; i < size; ++i) character = character << 6U | (byte_at(text, i) & 0x3FU);
  text.remove_prefix(size);
  return character;
}

// Like take_utf8(), for UTF-16. `low` is the offset of the low byte within a code unit.
char32_t take_utf16(std::string_view& text, std::size_t low) {
  const auto unit = [&](std::size_t at) { return byte_at(text, at + low) | byte_at(text, at + 1 - low) << 8U; };
  if (text.size() < 2) return kNoCharacter;
  const char32_t first = unit(0);
  if (first < 0xD800 || first > 0xDFFF) {
    text.remove_prefix(2);
    return first;
  }
  const char32_t second = text.size() < 4 ? 0 : unit(2);
  if (first > 0xDBFF || second < 0xDC00 || second > 0xDFFF) return kNoCharacter;
  text.remove_prefix(4);
  return 0x10000 + ((first - 0xD800) << 10U) + (second - 0xDC00);
}

void append(std::string& out, char32_t character) {
  const auto put = [&out](char32_t byte) { out.push_back(static_cast<char>(byte)); };
  const auto put_rest = [&](unsigned count) {
    for (unsigned i = count; i > 0; --i) put(0x80U | (character >> (6 * (i - 1)) & 0x3FU));
  };
  if (character < 0x80) return put(character);
  if (character < 0x800) {
    put(0xC0U | character >> 6U);
    put_rest(1);
  } else if (character < 0x10000) {
    put(0xE0U | character >> 12U);
    put_rest(2);
  } else {
    put(0xF0U | character >> 18U);
    put_rest(3);
  }
}

}  // namespace

base::Result<std::string> clean_text(std::string_view bytes) {
  const bool is_little = bytes.starts_with("\xFF\xFE") || (byte_at(bytes, 0) != 0 && bytes.size() > 1 && byte_at(bytes, 1) == 0);
  const bool is_big = bytes.starts_with("\xFE\xFF") || (bytes.size() > 1 && byte_at(bytes, 0) == 0 && byte_at(bytes, 1) != 0);
  std::string out;
  out.reserve(bytes.size());
  bool is_behind_return = false;
  while (!bytes.empty()) {
    const char32_t character = is_little || is_big ? take_utf16(bytes, is_little ? 0 : 1) : take_utf8(bytes);
    if (character == kNoCharacter || character == 0) {
      const auto line = 1 + std::count(out.begin(), out.end(), '\n');
      return base::fail(base::Code::invalid, "line " + std::to_string(line) + ": the text is not valid UTF-8; save the file as UTF-8");
    }
    const bool is_second_half = std::exchange(is_behind_return, character == '\r') && character == '\n';
    const bool is_byte_order_mark = character == 0xFEFF && out.empty();
    if (!is_second_half && !is_byte_order_mark) append(out, character == '\r' ? '\n' : character);
  }
  return out;
}

}  // namespace hosting
