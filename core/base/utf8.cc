#include "core/base/utf8.h"

#include <cstdint>
#include <cstring>
#include <cwchar>
#include <locale>

namespace base::inline lockstep_internal {

namespace {

// The length of the sequence that begins with `first`, and the bounds of its second byte (Unicode, table 3-7).
struct Sequence {
  std::size_t length;  // 0: `first` cannot begin a character
  std::uint8_t second_min = 0x80;
  std::uint8_t second_max = 0xbf;
};

Sequence sequence_of(std::uint8_t first) {
  if (first < 0x80) return {1};
  if (first < 0xc2) return {0};
  if (first < 0xe0) return {2};
  if (first == 0xe0) return {3, 0xa0};
  if (first == 0xed) return {3, 0x80, 0x9f};
  if (first < 0xf0) return {3};
  if (first == 0xf0) return {4, 0x90};
  if (first < 0xf4) return {4};
  if (first == 0xf4) return {4, 0x80, 0x8f};
  return {0};
}

}  // namespace

std::size_t utf8_length(std::string_view text) {
  if (text.empty()) return 0;
  const Sequence sequence = sequence_of(static_cast<std::uint8_t>(text.front()));
  if (sequence.length > text.size()) return 0;
  for (std::size_t i = 1; i < sequence.length; ++i) {
    const auto byte = static_cast<std::uint8_t>(text[i]);
    if (byte < (i == 1 ? sequence.second_min : 0x80)) return 0;
    if (byte > (i == 1 ? sequence.second_max : 0xbf)) return 0;
  }
  return sequence.length;
}

bool is_utf8(std::string_view text) {
  // Every stored string passes through here, and most are ASCII.
  for (std::uint64_t word = 0; text.size() >= sizeof word; text.remove_prefix(sizeof word)) {
    std::memcpy(&word, text.data(), sizeof word);
    if ((word & 0x8080'8080'8080'8080U) != 0) break;
  }
  while (const std::size_t length = utf8_length(text)) text.remove_prefix(length);
  return text.empty();
}

std::string to_valid_utf8(std::string_view text) {
  std::string valid;
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    valid += length > 0 ? text.substr(0, length) : kReplacementCharacter;
    text.remove_prefix(length > 0 ? length : 1);
  }
  return valid;
}

std::string_view without_byte_order_mark(std::string_view text) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

// iconv() is not used, because it loads UTF-16 from a module, which the machine of a static program may lack.
std::optional<std::string> decoded_text(std::string_view bytes) {
  const bool is_little_endian = bytes.starts_with("\xFF\xFE");
  if (!is_little_endian && !bytes.starts_with("\xFE\xFF")) return std::string(without_byte_order_mark(bytes));
  if (bytes.size() % 2 != 0) return std::nullopt;

  std::u16string units;
  for (std::size_t at = 2; at < bytes.size(); at += 2) {
    const auto first = static_cast<std::uint8_t>(bytes[at]);
    const auto second = static_cast<std::uint8_t>(bytes[at + 1]);
    units.push_back(static_cast<char16_t>(is_little_endian ? second << 8U | first : first << 8U | second));
  }

  std::u8string text(3 * units.size(), u8'\0');
  std::mbstate_t state{};
  const char16_t* read_end = nullptr;
  char8_t* written_end = nullptr;
  std::use_facet<std::codecvt<char16_t, char8_t, std::mbstate_t>>(std::locale::classic())
      .out(state, units.data(), units.data() + units.size(), read_end, text.data(), text.data() + text.size(), written_end);
  if (read_end != units.data() + units.size()) return std::nullopt;
  return std::string(text.data(), written_end);
}

}  // namespace base
