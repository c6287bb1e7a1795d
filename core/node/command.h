// core/node/command.h: the commands that every node applies (docs/formats/etcd-command.md).
//
// A command is one byte for its kind, and then a message. The application chooses the numbers of its own kinds, and avoids these.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message_lite.h>
#include <cstdint>
#include <string>
#include <string_view>

namespace node::inline lockstep_internal {

inline constexpr std::uint8_t kPublishCommand = 3;      // membershippb.Member: the name and the client URLs of a member that runs
inline constexpr std::uint8_t kRaiseLevelCommand = 10;  // lockstep.FeatureLevel, from a leader
inline constexpr std::uint8_t kAlarmCommand = 11;       // etcdserverpb.AlarmRequest that activates or deactivates

// Requires: `message` has no unknown fields (discard them first). A publication comes from flags that no parser has checked, so its invalid
// UTF-8 is replaced.
std::string encode_command(std::uint8_t kind, const google::protobuf::MessageLite& message);

// The serialized message of this type, with U+FFFD in place of each invalid byte of its string fields: protobuf writes such fields, but
// refuses to parse them. Malformed bytes are returned as they are.
std::string with_valid_utf8(const google::protobuf::Descriptor& type, std::string_view message);

}  // namespace node
