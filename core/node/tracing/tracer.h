// core/node/tracing/tracer.h: decides which calls to trace, and builds their spans (behaviour reference §11.1).
//
// A call with a `traceparent` header is traced if its parent is sampled. Other calls are sampled at the configured rate per million. As in
// etcd, a traced call has two spans: `etcdserverpb.KV/Put`, and inside it `put` with the keys. The inner span has the request's steps as
// events.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/api/trace.pb.h"
#include "core/node/config.h"
#include "core/node/tracing/request_describer.h"
#include "core/node/tracing/span_exporter.h"
#include "core/replica/timeline.h"
#include "core/rpc/call_observer.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

lockstep::records::TraceValue& add_attribute(lockstep::records::Span& span, const char* key);

class Tracer {
 public:
  // All of them outlive it.
  Tracer(const io::World& world, const TracingConfig& config, const replica::Timeline& log, const RequestDescriber& describer);

  bool wants(const rpc::CallContext& call) {
    const std::optional<std::string_view> parent = call.metadata("traceparent");
    return parent ? follows(*parent) : draws();
  }
  void on_ended(const rpc::EndedCall& call);
  SpanExporter& exporter() { return exporter_; }

 private:
  using Span = lockstep::records::Span;

  bool draws() { return (next_number() >> 1U) < bound_; }
  bool follows(std::string_view parent);
  std::uint64_t next_number();
  std::string random_bytes(std::size_t count);
  std::uint64_t unix_time(base::Instant at) const;
  void begin(Span& span, const rpc::EndedCall& call, const std::string& trace_id);

  const io::World& world_;
  const RequestDescriber& describer_;
  const replica::Timeline& log_;
  const std::uint64_t bound_;  // the sampling rate times 2^63
  std::uint64_t state_;        // the state of the random generator
  SpanExporter exporter_;
  lockstep::records::ScopeSpans spans_;  // the spans of one call; reused, so that its fields keep their memory
};

}  // namespace node
