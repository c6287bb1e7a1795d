#include "core/node/gateway/json_form.h"

#include <cstdint>

#include "core/api/nesting.h"
#include "core/base/utf8.h"
#include "core/base/varint.h"
#include "core/base/wire_field.h"
#include "core/node/gateway/json_time.h"
#include "core/node/gateway/json_tree.h"

namespace node::inline lockstep_internal {
namespace {

using base::wire::WireField;
using base::wire::WireType;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// The results of these functions begin with the path of the field, in which a dot precedes each name. Their bytes are well-formed.
std::string form_fault(const Descriptor& type, std::string_view bytes);

std::string form_fault_of_time(bool is_date, std::string_view bytes) {
  JsonTime time;
  for (WireField wire; take_field(bytes, wire);) {
    if (wire.type != WireType::varint) continue;
    static_cast<void>(base::take_varint(wire.whole));  // the tag
    const std::uint64_t number = base::take_varint(wire.whole).value_or(0);
    if (wire.number == 1) time.seconds = static_cast<std::int64_t>(number);
    if (wire.number == 2) time.nanos = static_cast<std::int32_t>(number);
  }
  if (is_date ? is_json_date(time) : is_json_duration(time)) return {};
  return " has " + std::to_string(time.seconds) + " seconds and " + std::to_string(time.nanos) + " nanos, which is not " +
         (is_date ? "a valid date of the years 1 to 9999" : "a valid duration of up to 10 000 years");
}

std::string form_fault_of_any(std::string_view bytes) {
  std::string_view url;
  std::string_view value;
  for (WireField wire; take_field(bytes, wire);) {
    if (wire.type == WireType::bytes && wire.number == 1) url = wire.contents;
    if (wire.type == WireType::bytes && wire.number == 2) value = wire.contents;
  }
  if (url.empty() && value.empty()) return {};
  const Descriptor* const type = base::is_utf8(url) ? type_in_any(url) : nullptr;
  if (type == nullptr) return " is an Any of the type \"" + json_excerpt(url) + "\", which this program lacks";
  return form_fault(*type, value);
}

std::string form_fault(const Descriptor& type, std::string_view bytes) {
  if (type.well_known_type() == Descriptor::WELLKNOWNTYPE_ANY) return form_fault_of_any(bytes);
  if (type.well_known_type() == Descriptor::WELLKNOWNTYPE_TIMESTAMP) return form_fault_of_time(true, bytes);
  if (type.well_known_type() == Descriptor::WELLKNOWNTYPE_DURATION) return form_fault_of_time(false, bytes);

  for (WireField wire; take_field(bytes, wire);) {
    const FieldDescriptor* const field = wire.type == WireType::bytes ? type.FindFieldByNumber(wire.number) : nullptr;
    if (field == nullptr) continue;
    std::string fault;
    if (field->type() == FieldDescriptor::TYPE_STRING && !base::is_utf8(wire.contents)) fault = " is not UTF-8";
    if (field->type() == FieldDescriptor::TYPE_MESSAGE) fault = form_fault(*field->message_type(), wire.contents);
    if (!fault.empty()) return "." + std::string(field->name()) + fault;
  }
  return {};
}

}  // namespace

std::string fault_in_json_form(const Descriptor& type, std::string_view message) {
  using lockstep::detail::Nesting;
  const Nesting nesting = lockstep::detail::NestingCheck::of(type, message);
  if (nesting == Nesting::too_deep) return too_deep_for_json();
  if (nesting == Nesting::malformed) return "it is malformed, or the value of an Any is malformed";
  const std::string fault = form_fault(type, message);
  if (fault.empty()) return {};
  return fault.starts_with('.') ? "its field " + fault.substr(1) : "it" + fault;
}

std::string too_deep_for_json() {
  return "it nests more than " + std::to_string(lockstep::detail::kMessageDepthMax) + " messages, or more than " +
         std::to_string(lockstep::detail::kAnyDepthMax) + " of the type Any";
}

const Descriptor* type_in_any(std::string_view url) {
  const std::size_t slash = url.rfind('/');
  if (slash == std::string_view::npos) return nullptr;
  const Descriptor* const type =
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(std::string(url.substr(slash + 1)));
  return type != nullptr && type->map_key() == nullptr ? type : nullptr;  // the entry of a map is no message of its own
}

}  // namespace node
