#include "core/node/gateway/json_syntax.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/text.h"

namespace node::inline lockstep_internal {
namespace {

constexpr std::size_t kNestingMax = 10'000;  // Go's

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_hex(char c) { return is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F'); }

// A byte, as Go shows it.
std::string quoted_byte(char c) {
  constexpr std::string_view kNamed = "\a\b\f\n\r\t\v\\'";
  constexpr std::string_view kNames = "abfnrtv\\'";
  const auto byte = static_cast<unsigned char>(c);
  if (const std::size_t at = kNamed.find(c); at != std::string_view::npos) return std::string("'\\") + kNames[at] + "'";
  const std::string hex = base::to_hex({&c, 1});
  if (byte < 0x20 || byte == 0x7F) return "'\\x" + hex + "'";
  if (byte < 0x80) return std::string("'") + c + "'";
  if (byte <= 0xA0 || byte == 0xAD) return "'\\u00" + hex + "'";
  return {'\'', static_cast<char>(0xC0U | byte >> 6U), static_cast<char>(0x80U | (byte & 0x3FU)), '\''};
}

class Checker {
 public:
  explicit Checker(std::string_view text) : text_(text) {}

  // Where the value ends; 0: nowhere, and fault() says why.
  std::size_t run() {
    do {
      at_ = text_.size() - without_blanks_before(text_.substr(at_)).size();
      if (at_ == text_.size()) return cut_off();
      if (!step(text_[at_])) return 0;
    } while (wanted_ != Wanted::end || !open_.empty());
    return at_;
  }
  const std::string& fault() const { return fault_; }

 private:
  enum class Wanted : std::uint8_t { value, value_or_close, name, name_or_close, colon, end };

  bool step(char c) {
    switch (wanted_) {
      case Wanted::value_or_close:
        if (c == ']') return close();
        [[fallthrough]];
      case Wanted::value: return value(c);
      case Wanted::name_or_close:
        if (c == '}') return close();
        [[fallthrough]];
      case Wanted::name:
        if (c != '"') return reject_character("looking for beginning of object key string");
        wanted_ = Wanted::colon;
        return string();
      case Wanted::colon:
        if (c != ':') return reject_character("after object key");
        return advance_and_expect(Wanted::value);
      case Wanted::end: break;
    }
    const bool is_object = open_.back() == '{';
    if (c == (is_object ? '}' : ']')) return close();
    if (c != ',') return reject_character(is_object ? "after object key:value pair" : "after array element");
    return advance_and_expect(is_object ? Wanted::name : Wanted::value);
  }

  bool value(char c) {
    if (c == '{' || c == '[') {
      open_.push_back(c);
      if (open_.size() > kNestingMax) {
        fault_ = "exceeded max depth";
        return false;
      }
      return advance_and_expect(c == '{' ? Wanted::name_or_close : Wanted::value_or_close);
    }
    wanted_ = Wanted::end;
    if (c == '"') return string();
    if (c == '-' || is_digit(c)) return number();
    for (const std::string_view word : {"true", "false", "null"}) {
      if (c == word.front()) return literal(word);
    }
    return reject_character("looking for beginning of value");
  }

  bool advance_and_expect(Wanted next) {
    ++at_;
    wanted_ = next;
    return true;
  }
  bool close() {
    open_.pop_back();
    return advance_and_expect(Wanted::end);
  }

  bool string() {
    for (++at_; at_ < text_.size(); ++at_) {
      const char c = text_[at_];
      if (c == '"') {
        ++at_;
        return true;
      }
      if (static_cast<unsigned char>(c) < 0x20) return reject_character("in string literal");
      if (c == '\\' && !escape()) return false;
    }
    return cut_off() != 0;
  }
  // Ends at its last character.
  bool escape() {
    if (++at_ == text_.size()) return cut_off() != 0;
    if (std::string_view("bfnrt\\/\"").find(text_[at_]) != std::string_view::npos) return true;
    if (text_[at_] != 'u') return reject_character("in string escape code");
    for (int i = 0; i < 4; ++i) {
      if (++at_ == text_.size()) return cut_off() != 0;
      if (!is_hex(text_[at_])) return reject_character("in \\u hexadecimal character escape");
    }
    return true;
  }

  bool number() {
    if (text_[at_] == '-') ++at_;
    if (at_ < text_.size() && text_[at_] == '0') ++at_;  // alone
    else if (!digits("in numeric literal")) return false;
    if (at_ < text_.size() && text_[at_] == '.') {
      ++at_;
      if (!digits("after decimal point in numeric literal")) return false;
    }
    if (at_ < text_.size() && (text_[at_] == 'e' || text_[at_] == 'E')) {
      ++at_;
      if (at_ < text_.size() && (text_[at_] == '+' || text_[at_] == '-')) ++at_;
      if (!digits("in exponent of numeric literal")) return false;
    }
    return true;
  }
  // Consumes one or more digits.
  bool digits(std::string_view where) {
    if (at_ == text_.size()) return cut_off() != 0;
    if (!is_digit(text_[at_])) return reject_character(where);
    while (at_ < text_.size() && is_digit(text_[at_])) ++at_;
    return true;
  }

  bool literal(std::string_view word) {
    for (const char c : word) {
      if (at_ == text_.size()) return cut_off() != 0;
      if (text_[at_] != c) return reject_character("in literal " + std::string(word) + " (expecting " + quoted_byte(c) + ")");
      ++at_;
    }
    return true;
  }

  bool reject_character(std::string_view where) {
    fault_ = "invalid character " + quoted_byte(text_[at_]) + " " + std::string(where);
    return false;
  }
  std::size_t cut_off() {
    fault_ = "unexpected EOF";
    return 0;
  }

  const std::string_view text_;
  std::size_t at_ = 0;
  std::string open_;  // what has begun, outermost first: { and [
  Wanted wanted_ = Wanted::value;
  std::string fault_;
};

}  // namespace

std::string_view without_blanks_before(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size() && (text[at] == ' ' || text[at] == '\n' || text[at] == '\t' || text[at] == '\r')) ++at;
  return text.substr(at);
}

base::Result<std::string_view> well_formed_json(std::string_view json) {
  Checker checker(json);
  const std::size_t size = checker.run();
  if (size == 0) return base::fail(base::Code::invalid, checker.fault());
  return json.substr(0, size);
}

}  // namespace node
