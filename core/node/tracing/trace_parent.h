// core/node/tracing/trace_parent.h: parses the `traceparent` header, in which a client names its call's parent span (W3C Trace Context).
//
//   00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
//   version, trace ID, span ID, and flags, whose lowest bit means that the trace is sampled
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace node::inline lockstep_internal {

struct TraceParent {
  std::string trace_id;  // 16 bytes
  std::string span_id;   // 8 bytes
  std::uint8_t flags = 0;
  bool is_sampled() const { return (flags & 1U) != 0; }
};

// Returns nullopt for a malformed header, which callers treat as absent.
std::optional<TraceParent> parse_trace_parent(std::string_view text);

}  // namespace node
