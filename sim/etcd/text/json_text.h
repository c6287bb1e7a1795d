// sim/etcd/text/json_text.h: converts messages to and from the JSON of the gateway (docs/etcd/http.md).
//
// The conversion uses the protobuf library, because the server's own converter could not reveal its own bugs.
#pragma once

#include <google/protobuf/descriptor.h>

#include <optional>
#include <string>
#include <string_view>

namespace sim::etcd::inline lockstep_internal {

// Returns the method for a gRPC path. Requires: etcd's API defines that method.
const google::protobuf::MethodDescriptor& method_at(std::string_view path);

// A member must parse all spellings identically. Each bit selects one variation; 0 is the protobuf library's default output.
inline constexpr unsigned kProtoNames = 1;
inline constexpr unsigned kEnumsAsNumbers = 2;
inline constexpr unsigned kIndented = 4;
inline constexpr unsigned kBareNumbers = 8;  // unquoted, sometimes with ".0" or an exponent
inline constexpr unsigned kUrlSafeBytes = 16;
inline constexpr unsigned kStrayFields = 32;  // unknown fields, and escapes in field names
inline constexpr unsigned kJsonSpellings = 2 * kStrayFields;

// Requires: `bytes` is a serialized message of that type.
std::string to_json_text(const google::protobuf::Descriptor& type, std::string_view bytes, unsigned spelling);
// Returns the serialized message, or nothing if `json` is not a message of that type.
std::optional<std::string> from_json_text(const google::protobuf::Descriptor& type, std::string_view json);

}  // namespace sim::etcd
