#include "core/node/gateway/json_reader.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/node/gateway/json_number.h"
#include "core/node/gateway/json_string.h"
#include "core/node/gateway/json_syntax.h"
#include "core/node/parse.h"
#include "core/rpc/base64.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumValueDescriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::OneofDescriptor;
using google::protobuf::Reflection;

// Line ends are ignored. Like etcd, this counts them when it decides by the length whether the text is padded.
std::optional<std::string> bytes_in(std::string text) {
  const bool is_padded = text.size() % 4 == 0;
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  if (is_padded ? text.size() % 4 != 0 : text.ends_with('=')) return std::nullopt;
  const bool is_for_urls = text.find_first_of("-_") != std::string::npos;
  if (is_for_urls && text.find_first_of("+/") != std::string::npos) return std::nullopt;
  if (is_for_urls) {
    std::replace(text.begin(), text.end(), '-', '+');
    std::replace(text.begin(), text.end(), '_', '/');
  }
  return rpc::base64_decode(text);
}

// A field by either of its two names.
const FieldDescriptor* find_field(const Descriptor& type, std::string_view name) {
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->name() == name || type.field(i)->json_name() == name) return type.field(i);
  }
  return nullptr;
}

// Fields of a message, or its groups of which one may be set, that have been seen.
class Seen {
 public:
  bool add(int index) {  // whether it is the first time
    ASSERT(index < 64);
    const std::uint64_t bit = std::uint64_t{1} << static_cast<unsigned>(index);
    return (std::exchange(bits_, bits_ | bit) & bit) == 0;
  }

 private:
  std::uint64_t bits_ = 0;
};

// Reads a JSON text that is known to be well-formed.
class Reader {
 public:
  explicit Reader(std::string_view json) : json_(json) {}

  // Each of these has read a value, or says no and has a fault to tell.
  bool read(Message& message, int depth) {
    if (depth > kTxnDepthMax) return fail("exceeded max recursion depth");
    if (next() != '{') return unexpected();
    Seen fields, groups;
    for (++at_; next() != '}';) {
      if (json_[at_] == ',') ++at_;
      next();
      const std::size_t begin = at_;
      const std::string_view quoted = token();
      std::string name;
      if (!take_text(quoted, name)) return false;
      next();
      ++at_;  // the colon
      const FieldDescriptor* const field = find_field(*message.GetDescriptor(), name);
      if (field != nullptr && !fields.add(field->index())) return fail_at(begin, "duplicate field " + std::string(quoted));
      if (next() == 'n' || field == nullptr) {
        skip();
        continue;
      }
      const OneofDescriptor* const group = field->real_containing_oneof();
      if (group != nullptr && !groups.add(group->index()))
        return fail_at(begin, "error parsing " + std::string(quoted) + ", oneof " + std::string(group->full_name()) + " is already set");
      if (field->is_repeated() ? !read_list(*field, message, depth) : !read_value(*field, message, depth)) return false;
    }
    ++at_;
    return true;
  }
  const std::string& fault() const { return fault_; }

 private:
  char next() {
    at_ = json_.size() - without_blanks_before(json_.substr(at_)).size();
    return json_[at_];
  }

  // Consumes the next token. For an array or an object, that is only its opening bracket.
  std::string_view token() {
    const std::size_t begin = at_;
    if (json_[at_] == '{' || json_[at_] == '[') {
      ++at_;
    } else if (json_[at_] == '"') {
      for (++at_; json_[at_] != '"'; ++at_) at_ += json_[at_] == '\\' ? 1 : 0;
      ++at_;
    } else {
      at_ = std::min(json_.find_first_of(",]} \t\r\n", at_), json_.size());
    }
    return json_.substr(begin, at_ - begin);
  }

  void skip() {
    std::size_t depth = 0;
    do {
      next();
      if (json_[at_] == ',' || json_[at_] == ':') {
        ++at_;
      } else if (json_[at_] == '}' || json_[at_] == ']') {
        ++at_;
        --depth;
      } else {
        const char first = token().front();
        depth += first == '{' || first == '[' ? 1 : 0;
      }
    } while (depth > 0);
  }

  bool read_list(const FieldDescriptor& field, Message& message, int depth) {
    if (next() != '[') return unexpected();
    for (++at_; next() != ']';) {
      if (json_[at_] == ',') ++at_;
      if (!read_value(field, message, depth)) return false;
    }
    ++at_;
    return true;
  }

  template <typename Set, typename Add, typename Value>
  static bool put(const FieldDescriptor& field, Message& message, Set set, Add add, Value&& value) {
    const Reflection& reflection = *message.GetReflection();
    if (field.is_repeated()) (reflection.*add)(&message, &field, std::forward<Value>(value));
    else (reflection.*set)(&message, &field, std::forward<Value>(value));
    return true;
  }

  bool read_value(const FieldDescriptor& field, Message& message, int depth) {
    next();
    if (field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      const Reflection& reflection = *message.GetReflection();
      return read(*(field.is_repeated() ? reflection.AddMessage(&message, &field) : reflection.MutableMessage(&message, &field)),
                  depth + 1);
    }
    const std::size_t begin = at_;
    const std::string_view value = token();
    if (read_scalar(value, field, message)) return true;
    if (!fault_.empty()) return false;
    return fail_at(begin, "invalid value for " + std::string(field.type_name()) + " field " + std::string(field.json_name()) + ": " +
                              std::string(value));
  }

  bool read_scalar(std::string_view value, const FieldDescriptor& field, Message& message) {
    switch (field.cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32:
        return put_integer<std::int32_t>(value, field, message, &Reflection::SetInt32, &Reflection::AddInt32);
      case FieldDescriptor::CPPTYPE_INT64:
        return put_integer<std::int64_t>(value, field, message, &Reflection::SetInt64, &Reflection::AddInt64);
      case FieldDescriptor::CPPTYPE_UINT32:
        return put_integer<std::uint32_t>(value, field, message, &Reflection::SetUInt32, &Reflection::AddUInt32);
      case FieldDescriptor::CPPTYPE_UINT64:
        return put_integer<std::uint64_t>(value, field, message, &Reflection::SetUInt64, &Reflection::AddUInt64);
      case FieldDescriptor::CPPTYPE_BOOL:
        return (value == "true" || value == "false") && put(field, message, &Reflection::SetBool, &Reflection::AddBool, value == "true");
      case FieldDescriptor::CPPTYPE_ENUM: return read_enum(value, field, message);
      case FieldDescriptor::CPPTYPE_STRING: {
        std::string text;
        if (!value.starts_with('"') || !take_text(value, text)) return false;
        // Current protobuf overloads SetString().
        void (Reflection::* const set)(Message*, const FieldDescriptor*, std::string) const = &Reflection::SetString;
        if (field.type() != FieldDescriptor::TYPE_BYTES) return put(field, message, set, &Reflection::AddString, std::move(text));
        std::optional<std::string> bytes = bytes_in(std::move(text));
        return bytes && put(field, message, set, &Reflection::AddString, std::move(*bytes));
      }
      case FieldDescriptor::CPPTYPE_MESSAGE:
      case FieldDescriptor::CPPTYPE_DOUBLE:
      case FieldDescriptor::CPPTYPE_FLOAT: break;  // no message of etcd's has one
    }
    return false;
  }

  // The integer may be in quotes. Like etcd, this ignores what follows the number there, from a character that cannot continue a word.
  template <typename Int, typename Set, typename Add>
  bool put_integer(std::string_view value, const FieldDescriptor& field, Message& message, Set set, Add add) {
    std::string text;
    if (value.starts_with('"')) {
      if (!take_text(value, text) || text.empty() || std::string_view(" \t\n\v\f\r").find(text.back()) != std::string_view::npos)
        return false;
      constexpr std::string_view kWord = "-+._0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
      value = std::string_view(text).substr(0, text.find_first_not_of(kWord));
      const base::Result<std::string_view> whole = well_formed_json(value);
      if (!whole || whole->size() != value.size()) return false;
    }
    if (value.find_first_not_of("-+.eE0123456789") != std::string_view::npos) return false;
    const std::optional<Int> number = integer_of<Int>(value);
    return number && put(field, message, set, add, *number);
  }

  bool read_enum(std::string_view value, const FieldDescriptor& field, Message& message) {
    std::optional<std::int32_t> number;
    if (value.starts_with('"')) {
      std::string name;
      if (!take_text(value, name)) return false;
      const EnumValueDescriptor* const known = field.enum_type()->FindValueByName(name);
      if (known == nullptr) return true;  // as if it were not there
      number = known->number();
    } else if (value.find_first_not_of("-+.eE0123456789") == std::string_view::npos) {
      number = integer_of<std::int32_t>(value);
    }
    return number && put(field, message, &Reflection::SetEnumValue, &Reflection::AddEnumValue, *number);
  }

  // Decodes a quoted JSON string into `text`.
  bool take_text(std::string_view quoted, std::string& text) {
    const std::string_view rest = quoted.substr(1, quoted.size() - 2);
    if (!base::is_utf8(rest)) return fail("syntax error " + place(begin_of(quoted)) + "invalid UTF-8 in string");
    base::Result<std::string> unescaped = unescaped_json(rest);
    if (!unescaped) return fail("syntax error " + place(begin_of(quoted)) + "invalid escape code in string");
    text = std::move(*unescaped);
    return true;
  }
  std::size_t begin_of(std::string_view part) const { return static_cast<std::size_t>(part.data() - json_.data()); }

  bool unexpected() {
    const std::size_t begin = at_;
    return fail("syntax error " + place(begin) + "unexpected token " + std::string(token()));
  }
  bool fail_at(std::size_t begin, const std::string& what) { return fail(place(begin) + what); }
  bool fail(std::string what) {
    fault_ = std::move(what);
    return false;
  }
  // Lines and characters are counted from 1.
  std::string place(std::size_t at) const {
    const std::string_view before = json_.substr(0, at);
    const std::size_t line_begin = before.rfind('\n') + 1;  // npos + 1 is 0
    const auto is_begun = [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; };
    const auto column = 1 + std::count_if(before.begin() + static_cast<std::ptrdiff_t>(line_begin), before.end(), is_begun);
    return "(line " + std::to_string(1 + std::count(before.begin(), before.end(), '\n')) + ":" + std::to_string(column) + "): ";
  }

  const std::string_view json_;
  std::size_t at_ = 0;
  std::string fault_;
};

}  // namespace

std::string read_json(std::string_view json, Message& message) {
  Reader reader(json);
  return reader.read(message, 0) ? std::string() : reader.fault();
}

}  // namespace node
