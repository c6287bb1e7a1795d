// core/etcd/backup/json_text.h: encodes JSON strings as Go does.
#pragma once

#include <string>
#include <string_view>

namespace etcd::inline lockstep_internal {

// With its quotes. `text` is UTF-8. Go escapes what could end a script in a page, too.
std::string json_text(std::string_view text);

}  // namespace etcd
