// core/service/canonical_any.h: gives messages with equal fields equal bytes, also if they contain a google.protobuf.Any.
//
// Protobuf keeps the value of an Any as the bytes that its writer has chosen. Their order, explicit defaults and the packing of lists differ
// between languages, and between gRPC and JSON.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

namespace service::inline lockstep_internal {

// Whether the message has an Any, and is so small that with_canonical_any() may run on the event loop: at most 16 KiB and 500 messages.
bool is_small_with_any(const google::protobuf::Descriptor& type, std::string_view bytes);

// Returns the message as lockstep::canonical_bytes() writes it, with each Any packed as by lockstep::pack_any(). Unknown fields remain, and so
// does an Any whose type this program lacks. A message that is malformed or nested too deeply is returned unchanged.
std::string with_canonical_any(const google::protobuf::Message& prototype, std::string_view bytes);

}  // namespace service
