// core/node/tracing/request_describer.h: the interface through which an application describes its requests for the log and for traces.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/trace.pb.h"

namespace node::inline lockstep_internal {

struct RequestSummary {
  std::string text;       // empty if the request may contain secrets
  std::string_view kind;  // `put`, `range` and so on; empty if the request is not described
  // The fields of `request stats`; -1 if not applicable.
  std::int64_t count = -1;
  std::int64_t size = -1;
  std::int64_t answer_count = -1;
  bool is_read_only = false;
};

class RequestDescriber {
 public:
  // `bytes` is a prefix of a request of `size` bytes, and a truncated request gives a shorter summary. `answer` is empty if it is unknown.
  virtual RequestSummary describe(std::string_view path, std::string_view bytes, std::size_t size, std::string_view answer) const = 0;
  // Gives the call's second span its name and attributes. Returns false if the call has none.
  virtual bool describe_operation(std::string_view path, std::string_view bytes, lockstep::records::Span& span) const = 0;
  // The method waits for another client by design, so it does not count as slow.
  virtual bool waits_for_others(std::string_view path) const = 0;

 protected:
  ~RequestDescriber() = default;
};

}  // namespace node
