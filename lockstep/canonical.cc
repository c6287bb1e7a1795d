#include "lockstep/canonical.h"

#include "lockstep/encoding.h"

namespace lockstep {

std::string canonical_bytes(const google::protobuf::Message& message) { return detail::encode(message); }

google::protobuf::Any pack_any(const google::protobuf::Message& message) {
  google::protobuf::Any any;
  any.set_type_url("type.googleapis.com/" + std::string(message.GetDescriptor()->full_name()));
  any.set_value(canonical_bytes(message));
  return any;
}

}  // namespace lockstep
