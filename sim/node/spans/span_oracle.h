// sim/node/spans/span_oracle.h: checks that the spans that members export describe what happened (behaviour reference §11.1).
//
//   - Each call has a server span. A call of the application also has a child span for its operation.
//   - The steps of an operation are in order and lie within its span, and a successful write went through the log.
//   - A call with a recorded trace context belongs to that trace. A call with any other trace context is not traced.
//   - A span has the key that the client sent, and the status that the client received.
//   - In the recovery phase no span arrives twice.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/trace.pb.h"
#include "core/rpc/status.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

// The kind of trace context that a call carries.
enum class Parent : std::uint8_t { recorded, unrecorded, malformed };

struct TracedCall {
  Parent parent = Parent::recorded;
  std::uint32_t machine = 0;  // the machine that receives the request
  std::string path;
  std::string key;       // empty: its span has none
  bool is_done = false;  // its client has received the response
  bool has_span = false;
};

// A method whose calls have a child span.
struct TracedOperation {
  std::string method;  // its path, without the first slash
  std::string name;    // the name of the child span
  bool is_write;       // every such call is a write
};

class SpanOracle {
 public:
  static constexpr std::string_view kName = "spans";
  static constexpr std::string_view kTraceState = "vendor=1";
  SpanOracle(std::vector<TracedOperation> operations, Findings& findings) : operations_(std::move(operations)), findings_(findings) {}

  // Allows spans for calls that carry no trace context.
  void allow_others() { allows_others_ = true; }

  // Returns the number of the call.
  std::uint64_t add(TracedCall call);
  std::string trace_parent(std::uint64_t call) const;
  void on_done(std::uint64_t call) { calls_.at(call).is_done = true; }
  bool has_span(std::uint64_t call) const { return calls_.at(call).has_span; }

  // `is_settled`: the collector accepts the export, and the member is certain to receive that response.
  void on_export(std::string_view bytes, bool is_settled);

  std::uint64_t count() const { return count_; }

 private:
  using Span = lockstep::records::Span;

  std::string fault_in(const lockstep::records::ResourceSpans& batch, bool is_settled);
  // `operation` may be null.
  std::string fault_in_call(std::string_view member, const Span& server, const Span* operation);

  const std::vector<TracedOperation> operations_;
  Findings& findings_;
  bool allows_others_ = false;
  std::map<std::uint64_t, TracedCall> calls_;  // by number
  std::set<std::string> settled_;              // members and ids of spans
  std::uint64_t count_ = 0;
};

}  // namespace sim
