// sim/etcd/text/json_text.h: messages as the JSON that clients of the gateway write and read (docs/etcd/http.md).
//
// protobuf's own library converts them, and not the server's: a mistake of that one would be no mistake to itself.
#pragma once

#include <google/protobuf/descriptor.h>

#include <optional>
#include <string>
#include <string_view>

namespace sim::etcd {

// Of a path of gRPC. Requires: the contract has it.
const google::protobuf::MethodDescriptor& method_at(std::string_view path);

// All spellings mean the same to a member. Each bit chooses one habit, and 0 is the library's own JSON.
inline constexpr unsigned kProtoNames = 1;
inline constexpr unsigned kEnumsAsNumbers = 2;
inline constexpr unsigned kIndented = 4;
inline constexpr unsigned kBareNumbers = 8;  // also with a fraction of zero, and with an exponent
inline constexpr unsigned kUrlSafeBytes = 16;
inline constexpr unsigned kStrayFields = 32;  // unknown ones, and names with escapes
inline constexpr unsigned kJsonSpellings = 2 * kStrayFields;

// Requires: `bytes` are a message of that type.
std::string to_json_text(const google::protobuf::Descriptor& type, std::string_view bytes, unsigned spelling);
// Nothing: it is no message of that type.
std::optional<std::string> from_json_text(const google::protobuf::Descriptor& type, std::string_view json);

}  // namespace sim::etcd
