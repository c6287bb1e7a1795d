#include "core/base/log_text.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/base/utf8.h"

namespace base::inline lockstep_internal {

std::string escaped_utf8(std::string_view text, std::string_view replacement) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    const std::string_view character = text.substr(0, std::max<std::size_t>(length, 1));
    if (length > 1) out += character;
    else if (length == 0 && !replacement.empty()) out += replacement;
    else out += escaped(character);
    text.remove_prefix(character.size());
  }
  return out;
}

std::string shortened(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  std::size_t size = 0;
  for (std::size_t next = 0; next <= bytes_max; next += std::max<std::size_t>(utf8_length(text.substr(next)), 1)) size = next;
  return std::string(text.substr(0, size)) + "…";
}

std::string duration_text(Duration duration) {
  constexpr std::int64_t kMicrosecond = 1000;
  constexpr std::int64_t kMillisecond = 1000 * kMicrosecond;
  constexpr std::int64_t kSecond = 1000 * kMillisecond;
  constexpr std::int64_t kMinute = 60 * kSecond;
  std::int64_t rest = duration.count();
  if (rest == 0) return "0s";
  std::string text = rest < 0 ? "-" : "";
  if (rest < 0) rest = -rest;
  const auto append = [&text](std::int64_t value, std::int64_t unit, std::string_view name) {
    text += std::to_string(value / unit);
    std::string fraction = std::to_string(unit + value % unit).substr(1);  // with its leading zeros
    fraction.resize(fraction.find_last_not_of('0') + 1);
    if (!fraction.empty()) text += "." + fraction;
    text += name;
  };
  if (rest < kMicrosecond) append(rest, 1, "ns");
  else if (rest < kMillisecond) append(rest, kMicrosecond, "us");
  else if (rest < kSecond) append(rest, kMillisecond, "ms");
  else {
    if (rest >= 60 * kMinute) text += std::to_string(rest / (60 * kMinute)) + "h";
    if (rest >= kMinute) text += std::to_string(rest / kMinute % 60) + "m";
    append(rest % kMinute, kSecond, "s");
  }
  return text;
}

std::string size_text(std::uint64_t bytes) {
  constexpr std::string_view kPrefixes = "kMGTPE";
  if (bytes < 1000) return std::to_string(bytes) + " B";
  std::size_t prefix = 0;
  for (; bytes >= 1'000'000; bytes /= 1000) ++prefix;
  const std::uint64_t tenths = (bytes + 50) / 100;
  const std::string number =
      tenths < 100 ? std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) : std::to_string((bytes + 500) / 1000);
  return number + " " + kPrefixes[prefix] + "B";
}

}  // namespace base
