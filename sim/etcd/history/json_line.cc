#include "sim/etcd/history/json_line.h"

#include <algorithm>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <utility>

namespace sim::etcd::inline lockstep_internal {

namespace {

// The handler for nlohmann::json::sax_parse(). A callback that returns false has set the error.
class JsonLineHandler {
 public:
  explicit JsonLineHandler(ByteArena& arena) : arena_(arena) {}

  bool start_object(std::size_t /*size*/) { return !std::exchange(is_in_object_, true) || refuse_value(); }
  static bool end_object() { return true; }
  bool key(std::string& name) {
    members_.push_back({std::move(name)});
    return true;
  }
  bool start_array(std::size_t /*size*/) { return (is_in_object_ && !std::exchange(members_.back().is_array, true)) || refuse_value(); }
  static bool end_array() { return true; }

  bool number_integer(std::int64_t number) { return add(number); }
  bool number_unsigned(std::uint64_t number) {
    return std::in_range<std::int64_t>(number) ? add(static_cast<std::int64_t>(number)) : refuse("the number is out of range");
  }
  // The parser has made UTF-8 of the escapes, in which the characters U+0080 to U+00FF have two bytes and begin with 0xC2 or 0xC3.
  bool string(std::string& text) {
    char* const bytes = arena_.begin(text.size());
    std::size_t size = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
      const auto first = static_cast<unsigned char>(text[at]);
      if (first > 0xC3) return refuse("expected an escape of the form \\u00XX");
      bytes[size++] = static_cast<char>(first < 0x80 ? first : first << 6U | (text[++at] & 0x3F));
    }
    return add(arena_.finish(size));
  }

  bool null() { return refuse_value(); }
  bool boolean(bool /*value*/) { return refuse_value(); }
  bool number_float(double /*number*/, const std::string& /*text*/) { return refuse_value(); }
  bool binary(nlohmann::json::binary_t& /*bytes*/) { return refuse_value(); }

  bool parse_error(std::size_t column, const std::string& /*token*/, const nlohmann::json::exception& error) {
    // The cause follows the parser's own prefix, and precedes the token, which may be long.
    std::string_view cause = error.what();
    cause = cause.substr(0, cause.find("; last read"));
    if (const std::size_t dash = cause.find(" - "); dash != std::string_view::npos) cause.remove_prefix(dash + 3);
    error_ = "not valid JSON: " + std::string(cause) + " (column " + std::to_string(column) + ")";
    return false;
  }

  std::vector<JsonMember> take_members() { return std::move(members_); }
  const std::string& error() const { return error_; }

 private:
  bool add(std::variant<std::int64_t, std::string_view> value) {
    if (!is_in_object_) return refuse_value();
    members_.back().values.push_back(value);
    return true;
  }
  bool refuse_value() { return refuse("expected an integer, a string or an array of those"); }
  bool refuse(const std::string& why) {
    error_ = is_in_object_ ? "field `" + members_.back().name + "`: " + why : "expected an object";
    return false;
  }

  ByteArena& arena_;
  bool is_in_object_ = false;  // if so, each value follows a key
  std::vector<JsonMember> members_;
  std::string error_;
};

}  // namespace

base::Result<std::vector<JsonMember>> read_json_line(std::string_view text, ByteArena& arena) {
  // An unescaped character could mean one byte or its UTF-8. The parser would take a zero byte for the end of the text.
  const auto unescaped = std::ranges::find_if(text, [](char c) { return c == '\0' || static_cast<unsigned char>(c) > '~'; });
  if (unescaped != text.end()) {
    const std::string column = std::to_string(unescaped - text.begin() + 1);
    return base::fail(base::Code::invalid, "this byte must be escaped as \\u00XX (column " + column + ")");
  }
  JsonLineHandler handler(arena);
  if (!nlohmann::json::sax_parse(text, &handler)) return base::fail(base::Code::invalid, handler.error());
  return handler.take_members();
}

}  // namespace sim::etcd
