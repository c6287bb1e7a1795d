#include "lockstep/field_order.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/proto_wire.h"
#include "core/base/varint.h"

namespace lockstep::detail {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

enum class WireType : std::uint8_t { varint = 0, fixed64 = 1, bytes = 2, start_group = 3, end_group = 4, fixed32 = 5 };

constexpr int kGroupDepthMax = 100;  // as in protobuf's parser

struct WireField {
  int number = 0;
  WireType type = WireType::varint;
  std::string_view whole = {};     // with its tag
  std::string_view contents = {};  // of bytes or of a group
};

bool skip_bytes(std::string_view& in, std::size_t size) {
  if (in.size() < size) return false;
  in.remove_prefix(size);
  return true;
}

bool take_field(std::string_view& in, WireField& field, int group_depth = 0);

// Removes the field's value from the front of `in`.
bool take_value(std::string_view& in, WireField& field, int group_depth) {
  switch (field.type) {
    case WireType::varint: return base::take_varint(in).has_value();
    case WireType::fixed64: return skip_bytes(in, 8);
    case WireType::fixed32: return skip_bytes(in, 4);
    case WireType::end_group: return group_depth > 0;
    case WireType::bytes: {
      const std::optional<std::string_view> contents = base::wire::take_bytes(in);
      field.contents = contents.value_or(std::string_view());
      return contents.has_value();
    }
    case WireType::start_group: {
      const char* const begin = in.data();
      WireField inner;
      while (inner.type != WireType::end_group) {
        if (group_depth == kGroupDepthMax || !take_field(in, inner, group_depth + 1)) return false;
      }
      field.contents = {begin, inner.whole.data()};
      return true;
    }
  }
  return false;
}

// Removes one field from the front of `in`. Returns false if there is none.
bool take_field(std::string_view& in, WireField& field, int group_depth) {
  const char* const begin = in.data();
  const std::optional<std::uint64_t> tag = base::take_varint(in);
  if (!tag) return false;
  field = {static_cast<int>(*tag >> 3U), static_cast<WireType>(*tag & 7U)};
  if (!take_value(in, field, group_depth)) return false;
  field.whole = {begin, in.data()};
  return true;
}

// Null unless this build knows the field as a message. Each entry of a map is one.
const Descriptor* message_type_of(const Descriptor& parent, int number) {
  const FieldDescriptor* field = parent.FindFieldByNumber(number);
  if (field == nullptr && parent.IsExtensionNumber(number)) field = parent.file()->pool()->FindExtensionByNumber(&parent, number);
  return field != nullptr ? field->message_type() : nullptr;
}

void sort_top_level(std::span<char> bytes) {
  const std::string copy(bytes.begin(), bytes.end());
  std::string_view rest = copy;
  std::vector<WireField> fields;
  for (WireField field; take_field(rest, field);) fields.push_back(field);
  std::stable_sort(fields.begin(), fields.end(), [](const WireField& one, const WireField& other) { return one.number < other.number; });
  char* out = bytes.data();
  for (const WireField& field : fields) out = std::copy(field.whole.begin(), field.whole.end(), out);
}

}  // namespace

// Sorting changes no size, so it works in place. Most messages are in order already, and cost one pass over their tags.
void sort_fields(const Descriptor& type, std::span<char> bytes) {
  std::string_view rest(bytes.data(), bytes.size());
  bool is_sorted = true;
  for (int previous = 0; !rest.empty();) {
    WireField field;
    if (!take_field(rest, field)) return;
    is_sorted = is_sorted && previous <= field.number;
    previous = field.number;
    const Descriptor* const inner = field.contents.empty() ? nullptr : message_type_of(type, field.number);
    if (inner == nullptr) continue;
    sort_fields(*inner, bytes.subspan(static_cast<std::size_t>(field.contents.data() - bytes.data()), field.contents.size()));
  }
  if (!is_sorted) sort_top_level(bytes);
}

}  // namespace lockstep::detail
