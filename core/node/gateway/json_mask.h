// core/node/gateway/json_mask.h: parses the text of a google.protobuf.FieldMask.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace node::inline lockstep_internal {

// Turns `userName,photo.url` into the paths `user_name` and `photo.url`. As released gateways do, it ignores an empty path, reads
// `photo(url,size)` as two paths, and reads `UserName` as `user_name`. Returns nullopt if parentheses or quotes do not match, or if a name has
// a stray underscore, which protobuf would not print again.
std::optional<std::vector<std::string>> parse_json_mask(std::string_view text);

}  // namespace node
