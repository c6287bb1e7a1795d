// core/service/engine/cursor.h: runs one step of a cursor. Nothing here is public API.
//
// A cursor's request is its only state, and its handler changes only the position field. Each message carries a copy of that field. So the
// first request and the last message are enough to resume the stream on any member.
#pragma once

#include <string>

#include <google/protobuf/message.h>

#include "lockstep/definition.h"

namespace lockstep::detail {

// Returns what is wrong with the field in the two types, or an empty string.
std::string check_position(const google::protobuf::Descriptor& request, const google::protobuf::Descriptor& response,
                           const std::string& field);
// Requires: check_position() accepts the two types, in either order.
void copy_position(const google::protobuf::Message& from, google::protobuf::Message& to, const std::string& field);

// Runs one step of the cursor, and on success appends the serialized message to `response`. After a success or a Skip, `request` is that of
// the next step, and `moved` has it serialized. Otherwise `moved` is unchanged, and `request` is of no further use.
Outcome run_cursor(const Method& method, Write& at, google::protobuf::Message& request, std::string& response, std::string& moved);

}  // namespace lockstep::detail
