// core/etcd/backup/json_text.h: encodes JSON strings as Go does.
#pragma once

#include <string>
#include <string_view>

namespace etcd::inline lockstep_internal {

// Returns `text`, which is UTF-8, as a JSON string with its quotes. Like Go, it also escapes the characters that could end a script in
// HTML.
std::string json_text(std::string_view text);

}  // namespace etcd
