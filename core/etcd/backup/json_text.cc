#include "core/etcd/backup/json_text.h"

#include "core/base/text.h"

namespace etcd::inline lockstep_internal {

namespace {

// Line ends of JavaScript, which JSON knows nothing of.
constexpr std::string_view kLineSeparator = "\xe2\x80\xa8";
constexpr std::string_view kParagraphSeparator = "\xe2\x80\xa9";

}  // namespace

std::string json_text(std::string_view text) {
  std::string out = "\"";
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char letter = text[i];
    const auto code = static_cast<unsigned char>(letter);
    const std::string_view rest = text.substr(i, 3);
    if (letter == '"' || letter == '\\') {
      out.append("\\").push_back(letter);
    } else if (letter == '\b') {
      out += "\\b";
    } else if (letter == '\f') {
      out += "\\f";
    } else if (letter == '\n') {
      out += "\\n";
    } else if (letter == '\r') {
      out += "\\r";
    } else if (letter == '\t') {
      out += "\\t";
    } else if (code < 0x20U || letter == '<' || letter == '>' || letter == '&') {
      out += "\\u00" + base::to_hex(text.substr(i, 1));
    } else if (rest == kLineSeparator || rest == kParagraphSeparator) {
      out += rest == kLineSeparator ? "\\u2028" : "\\u2029";
      i += 2;
    } else {
      out.push_back(letter);
    }
  }
  out.push_back('"');
  return out;
}

}  // namespace etcd
