// core/node/gateway/json_form.h: the rules of protobuf's JSON mapping that its reader and its writer share.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace node::inline lockstep_internal {

// The reason for a message that exceeds the limits of core/api/nesting.h.
std::string too_deep_for_json();

// Returns the type that an Any's URL names, or null if this program lacks it.
const google::protobuf::Descriptor* type_in_any(std::string_view url);

}  // namespace node
