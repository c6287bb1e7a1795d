// core/service/inspect/row_encoder.h: encodes the keys and values that an operator has written as JSON. It is the reverse of row_json.h.
//
// Each error is `invalid`, and says what the text must look like.
#pragma once

#include <string>

#include "core/base/result.h"
#include "core/node/gateway/json_tree.h"
#include "lockstep/shape.h"

namespace service::inline lockstep_internal {

// Returns the bytes of a whole key or value, as a handler would store them.
base::Result<std::string> encode_json(const lockstep::detail::Shape& shape, const node::JsonValue& json);

struct KeyBeginning {
  std::string bytes;
  bool is_whole = true;  // otherwise the last elements of a tuple are missing
};
base::Result<KeyBeginning> encode_key_beginning(const lockstep::detail::Shape& shape, const node::JsonValue& json);

// Requires: the shape has no message.
std::string json_example(const lockstep::detail::Shape& shape);

}  // namespace service
