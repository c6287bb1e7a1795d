// sim/etcd/spans/span_oracle.h: whether the spans that members export say what happened (behaviour reference §11.1).
//
//   - each call has a span of the server, and a call for keys or leases has one of its operation within that;
//   - the steps of an operation lie within it, in order, and a write that was done went through the log;
//   - a call that names a recorded trace belongs to it, and one that names another is not traced;
//   - a span has the key and the status that its client had;
//   - in the calm no span comes twice.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/api/trace.pb.h"
#include "core/rpc/status.h"
#include "sim/verdict.h"

namespace sim::etcd {

// What a call says of its trace.
enum class Parent : std::uint8_t { recorded, unrecorded, malformed };

struct TracedCall {
  Parent parent = Parent::recorded;
  std::uint32_t machine = 0;  // that is asked
  std::string path;
  std::string key;       // empty: its span has none
  bool is_done = false;  // its client has the answer
  bool has_span = false;
};

class SpanOracle {
 public:
  static constexpr std::string_view kName = "spans";
  static constexpr std::string_view kTraceState = "vendor=1";
  explicit SpanOracle(Findings& findings) : findings_(findings) {}

  // Members trace calls that name no trace.
  void allow_others() { allows_others_ = true; }

  // Returns the number of the call.
  std::uint64_t add(TracedCall call);
  std::string trace_parent(std::uint64_t call) const;
  void on_done(std::uint64_t call) { calls_.at(call).is_done = true; }
  bool has_span(std::uint64_t call) const { return calls_.at(call).has_span; }

  // `is_settled`: the collector takes it, and its member will hear of that.
  void on_export(std::string_view bytes, bool is_settled);

  std::uint64_t count() const { return count_; }

 private:
  using Span = lockstep::records::Span;

  std::string fault_in(const lockstep::records::ResourceSpans& batch, bool is_settled);
  // `operation` may be null.
  std::string fault_in_call(std::string_view member, const Span& server, const Span* operation);

  Findings& findings_;
  bool allows_others_ = false;
  std::map<std::uint64_t, TracedCall> calls_;  // by number
  std::set<std::string> settled_;              // members and ids of spans
  std::uint64_t count_ = 0;
};

}  // namespace sim::etcd
