// lockstep/canonical.h: replacements for the parts of protobuf whose results differ between processes (docs/reference/service.md).
//
// Rows and responses need none of these, because Lockstep serializes them itself.
#pragma once

#include <map>
#include <string>

#include <google/protobuf/any.pb.h>
#include <google/protobuf/map.h>
#include <google/protobuf/message.h>

namespace lockstep {

// Returns a copy of a map field, in the order of its keys. Iterate over this, because the field's own order is random:
//
//   for (const auto& [name, value] : lockstep::sorted_map(request.labels())) ...
template <typename Key, typename Mapped>
std::map<Key, Mapped> sorted_map(const google::protobuf::Map<Key, Mapped>& field) {
  std::map<Key, Mapped> sorted;
  for (const auto& entry : field) sorted.emplace(entry.first, entry.second);
  return sorted;
}

// Serializes a message for use in a key or a `bytes` field. Call it instead of SerializeAsString(). The result is the same in a build that
// does not know all of the message's fields.
std::string canonical_bytes(const google::protobuf::Message& message);

// Packs a message as Any::PackFrom() does, but serializes it with canonical_bytes().
google::protobuf::Any pack_any(const google::protobuf::Message& message);

}  // namespace lockstep
