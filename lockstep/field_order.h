// lockstep/field_order.h: makes the bytes of a message independent of the fields that a build knows. Nothing here is public API.
//
// protobuf writes a message's known fields in the order of their numbers, and then its unknown fields as it has read them. So a build that
// lacks field 2 writes 1, 3, 2 where a later build writes 1, 2, 3. Sorting removes that difference.
//
// No build can look into a field that it does not know, since the bytes may be a string as well as a message or a map. It does not need to:
// such a field comes from the log or from a row, so a build that knows it has written it, in order at every depth. For the same reason
// the value of an Any is left alone: one build may know its type while another does not.
#pragma once

#include <cstdint>
#include <span>

#include <google/protobuf/descriptor.h>

namespace lockstep::detail {

enum class FieldOrder : std::uint8_t {
  unknown_last,  // protobuf's own, which clusters store below feature level 12
  by_number,
};

// Sorts the fields of a serialized message by number, and likewise those of the messages that it is known to contain. Fields with the same
// number keep their order. Bytes that are not a message stay as they are.
void sort_fields(const google::protobuf::Descriptor& type, std::span<char> bytes);

}  // namespace lockstep::detail
