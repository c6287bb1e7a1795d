// core/node/gateway/json_mask.h: parses the text of a google.protobuf.FieldMask.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace node::inline lockstep_internal {

// Turns `userName,photo.url` into the paths `user_name` and `photo.url`. Returns nullopt for an empty path, parentheses or quotes, and for a
// name that would begin or end with an underscore or have two in a row, such as `UserName`.
std::optional<std::vector<std::string>> parse_json_mask(std::string_view text);

}  // namespace node
