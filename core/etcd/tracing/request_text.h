// core/etcd/tracing/request_text.h: requests as the log shows them: their keys, and of values the size alone.
//
// The forms are etcd's: a put is `key:"foo" value_size:3 `, a range `key:"a" range_end:"b" limit:3`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/log_text.h"
#include "core/base/time.h"

namespace etcd {

struct RequestSummary {
  std::string text;       // empty for requests to other services than KV, which may have passwords in them
  std::string_view kind;  // `put`, `range` and so on; empty: none of KV
  // As `request stats` has them; -1: it says nothing.
  std::int64_t count = -1;
  std::int64_t size = -1;
  std::int64_t answer_count = -1;
  bool is_read_only = false;
};

// `bytes` are the begin of a request with `size` bytes. Of one that is longer there may be less to say. `answer` may be empty, as if unknown.
RequestSummary describe_request(std::string_view path, std::string_view bytes, std::size_t size, std::string_view answer);

using base::duration_text;
// `2006-01-02T15:04:05.000000Z`
std::string wall_time_text(base::WallTime time);

}  // namespace etcd
