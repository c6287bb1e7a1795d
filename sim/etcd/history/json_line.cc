#include "sim/etcd/history/json_line.h"

#include <cstring>
#include <optional>

#include "core/base/number.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// Stands for itself in a string. Most bytes of a history do, or come as \u00XX: both are read in one loop.
bool is_plain(char c) { return c >= 0x20 && c < 0x7f && c != '"' && c != '\\'; }

}  // namespace

bool JsonLine::fail(std::string what) {
  error_ = std::move(what) + " (column " + std::to_string(at_ + 1) + ")";
  return false;
}

void JsonLine::skip_space() {
  while (at_ < text_.size() && (text_[at_] == ' ' || text_[at_] == '\t' || text_[at_] == '\r')) ++at_;
}

bool JsonLine::take(char c, const char* what) {
  skip_space();
  if (at_ >= text_.size() || text_[at_] != c) return fail(std::string("expected ") + what);
  ++at_;
  is_first_ = true;
  return true;
}

std::optional<std::string_view> JsonLine::next_member() {
  skip_space();
  if (at_ < text_.size() && text_[at_] == '}') {
    ++at_;
    is_first_ = false;
    return std::string_view();
  }
  if (!is_first_ && !take(',', "a comma or the end of the object")) return std::nullopt;
  if (!take('"', "a field name")) return std::nullopt;
  const std::size_t end = text_.find('"', at_);
  if (end == std::string_view::npos || end == at_) {
    fail("unterminated field name");
    return std::nullopt;
  }
  const std::string_view name = text_.substr(at_, end - at_);
  at_ = end + 1;
  if (!take(':', "a colon")) return std::nullopt;
  is_first_ = false;
  return name;
}

bool JsonLine::next_element(bool& has_one) {
  skip_space();
  has_one = at_ >= text_.size() || text_[at_] != ']';
  if (!has_one) ++at_;
  else if (!is_first_ && !take(',', "a comma or the end of the array")) return false;
  is_first_ = false;
  return true;
}

bool JsonLine::read_number(std::int64_t& out) {
  skip_space();
  std::string_view rest = text_.substr(at_);
  const std::optional<std::int64_t> number = base::take_number<std::int64_t>(rest);
  if (!number || rest.starts_with('.') || rest.starts_with('e') || rest.starts_with('E')) return fail("expected an integer");
  out = *number;
  at_ = text_.size() - rest.size();
  return true;
}

bool JsonLine::read_bytes(ByteArena& arena, std::string_view& out) {
  if (!take('"', "a string")) return false;
  // Never longer than what is left: an escape only shrinks.
  char* const room = arena.begin(text_.size() - at_);
  std::size_t used = 0;
  for (;;) {
    const char* from = text_.data() + at_;
    const char* const limit = text_.data() + text_.size();
    char* to = room + used;
    while (from != limit && is_plain(*from)) *to++ = *from++;
    used = static_cast<std::size_t>(to - room);
    at_ = static_cast<std::size_t>(from - text_.data());
    if (from == limit) return fail("unterminated string");
    ++at_;
    if (*from == '"') break;
    if (*from != '\\') return fail("this byte must be escaped as \\u00XX");
    if (!read_escape(room[used++])) return false;
  }
  is_first_ = false;
  out = arena.finish(used);
  return true;
}

bool JsonLine::read_escape(char& out) {
  if (at_ >= text_.size()) return fail("unterminated string");
  const char c = text_[at_++];
  if (c == 'u') {
    if (text_.size() - at_ < 4 || text_[at_] != '0' || text_[at_ + 1] != '0') return fail("expected an escape of the form \\u00XX");
    const int high = hex_digit(text_[at_ + 2]);
    const int low = hex_digit(text_[at_ + 3]);
    if (high < 0 || low < 0) return fail("expected an escape of the form \\u00XX");
    out = static_cast<char>(high * 16 + low);
    at_ += 4;
    return true;
  }
  constexpr std::string_view kEscapes = "\"\\/bfnrt";
  constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
  const std::size_t which = kEscapes.find(c);
  if (which == std::string_view::npos) return fail("invalid JSON escape");
  out = kMeanings[which];
  return true;
}

bool JsonLine::at_end() {
  skip_space();
  return at_ == text_.size() || fail("unexpected text after the object");
}

}  // namespace sim::etcd
