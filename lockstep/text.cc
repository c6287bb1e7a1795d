#include "lockstep/text.h"

#include <cstddef>
#include <cstdint>

#include "core/api/short_text.h"

namespace lockstep::detail {

namespace {

constexpr std::size_t kTextBytesMax = 160;

// With protobuf's octal escapes.
std::string escaped(std::string_view text, std::string_view special) {
  std::string out;
  for (const char c : text.substr(0, kTextBytesMax)) {
    const unsigned byte = static_cast<std::uint8_t>(c);
    if (byte >= ' ' && byte <= '~' && special.find(c) == std::string_view::npos) out += c;
    else out += "\\" + std::to_string(byte >> 6U) + std::to_string((byte >> 3U) & 7U) + std::to_string(byte & 7U);
  }
  return text.size() > kTextBytesMax ? out + " ..." : out;
}

}  // namespace

std::string string_text(std::string_view bytes) { return "\"" + escaped(bytes, "()\"\\") + "\""; }

std::string message_text(const google::protobuf::Message& message) { return "{" + escaped(short_text(message), "()") + "}"; }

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
