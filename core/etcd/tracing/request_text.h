// core/etcd/tracing/request_text.h: formats requests for the log, with their keys but only the sizes of their values.
//
// The format is etcd's: a put is `key:"foo" value_size:3 `, and a range is `key:"a" range_end:"b" limit:3`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/log_text.h"
#include "core/base/time.h"

namespace etcd {

struct RequestSummary {
  std::string text;       // empty for services other than KV, whose requests may contain passwords
  std::string_view kind;  // `put`, `range` and so on; empty if not a KV request
  // The fields of `request stats`; -1 if not applicable.
  std::int64_t count = -1;
  std::int64_t size = -1;
  std::int64_t answer_count = -1;
  bool is_read_only = false;
};

// `bytes` is a prefix of a request of `size` bytes, and a truncated request gives a shorter summary. `answer` is empty if it is unknown.
RequestSummary describe_request(std::string_view path, std::string_view bytes, std::size_t size, std::string_view answer);

using base::duration_text;
// `2006-01-02T15:04:05.000000Z`
std::string wall_time_text(base::WallTime time);

}  // namespace etcd
