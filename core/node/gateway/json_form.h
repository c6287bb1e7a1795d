// core/node/gateway/json_form.h: finds the field of a serialized message that has no form in JSON.
//
// Protobuf's printer does not say which field it has failed at, and silently omits the bytes of a proto2 string that are not UTF-8.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace node::inline lockstep_internal {

// Returns an empty string if there is no such field, and otherwise a reason such as "its field owner.name is not UTF-8". It also applies
// the limits of core/api/nesting.h.
std::string fault_in_json_form(const google::protobuf::Descriptor& type, std::string_view message);

// The reason for a message that exceeds those limits.
std::string too_deep_for_json();

// Returns the type that an Any's URL names, or null if this program lacks it.
const google::protobuf::Descriptor* type_in_any(std::string_view url);

}  // namespace node
