#include "lockstep/field_order.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/wire_field.h"

namespace lockstep::detail {

namespace {

using base::wire::WireField;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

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
