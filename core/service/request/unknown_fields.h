// core/service/request/unknown_fields.h: removes from a request the fields that this build does not know.
#pragma once

#include <google/protobuf/message.h>

namespace service::inline lockstep_internal {

// Has the effect of DiscardUnknownFields(), which costs several times as much as parsing, even if there is nothing to discard. `flat` is the
// result of lockstep::detail::reflection_if_flat() for the message's type.
void discard_unknown_fields(google::protobuf::Message& message, const google::protobuf::Reflection* flat);

}  // namespace service
