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
#include "core/node/tracing/request_describer.h"
#include "core/node/tracing/request_steps.h"

namespace etcd::inline lockstep_internal {

// `bytes` is a prefix of a request of `size` bytes, and a truncated request gives a shorter summary. `answer` is empty if it is unknown.
node::RequestSummary describe_request(std::string_view path, std::string_view bytes, std::size_t size, std::string_view answer);

using base::duration_text;

}  // namespace etcd
