#include "core/node/tracing/tracer.h"

#include <utility>

#include "core/node/tracing/request_steps.h"
#include "core/node/tracing/trace_parent.h"

namespace node::inline lockstep_internal {

namespace {

using lockstep::records::Span;
using lockstep::records::TraceValue;

constexpr std::uint64_t kMillion = 1'000'000;

// Only codes that indicate a server fault count (OpenTelemetry's conventions for gRPC, "Server").
bool is_server_error(rpc::StatusCode code) {
  using rpc::StatusCode;
  return code == StatusCode::unknown || code == StatusCode::deadline_exceeded || code == StatusCode::unimplemented ||
         code == StatusCode::internal || code == StatusCode::unavailable || code == StatusCode::data_loss;
}

}  // namespace

TraceValue& add_attribute(Span& span, const char* key) {
  lockstep::records::TraceAttribute& attribute = *span.add_attributes();
  attribute.set_key(key);
  return *attribute.mutable_value();
}

Tracer::Tracer(const io::World& world, const TracingConfig& config, const replica::Timeline& log, const RequestDescriber& describer)
    : world_(world),
      describer_(describer),
      log_(log),
      bound_((std::uint64_t{1} << 63U) / kMillion * config.samples_per_million),
      state_(world.random.draw("traces", {})),
      exporter_(world, config) {}

// SplitMix64 is enough: IDs must be unique, but need not be unpredictable.
std::uint64_t Tracer::next_number() {
  state_ += 0x9e3779b97f4a7c15U;
  std::uint64_t number = state_;
  number = (number ^ (number >> 30U)) * 0xbf58476d1ce4e5b9U;
  number = (number ^ (number >> 27U)) * 0x94d049bb133111ebU;
  return number ^ (number >> 31U);
}

std::string Tracer::random_bytes(std::size_t count) {
  std::string bytes;
  while (bytes.size() < count) {
    const std::uint64_t number = next_number() | 1U;  // an id is not zero
    for (unsigned shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(number >> shift);
  }
  return bytes;
}

bool Tracer::follows(std::string_view parent) {
  const std::optional<TraceParent> parsed = parse_trace_parent(parent);
  return parsed ? parsed->is_sampled() : draws();
}

std::uint64_t Tracer::unix_time(base::Instant at) const {
  return static_cast<std::uint64_t>(world_.clock.wall_now().nanoseconds - (world_.clock.now() - at).count());
}

void Tracer::begin(Span& span, const rpc::EndedCall& call, const std::string& trace_id) {
  span.set_trace_id(trace_id);
  span.set_span_id(random_bytes(8));
  span.set_start_time_unix_nano(unix_time(call.began));
  span.set_end_time_unix_nano(unix_time(call.ended));
  span.set_flags(1);
}

void Tracer::on_ended(const rpc::EndedCall& call) {
  const std::optional<std::string_view> metadata = call.context.metadata("traceparent");
  const std::optional<TraceParent> parent = metadata ? parse_trace_parent(*metadata) : std::nullopt;
  spans_.Clear();
  Span& server = *spans_.add_spans();
  begin(server, call, parent ? parent->trace_id : random_bytes(16));
  if (parent) server.set_parent_span_id(parent->span_id);
  if (parent) server.set_trace_state(std::string(call.context.metadata("tracestate").value_or("")));
  const std::string name(call.path.substr(1));
  server.set_name(name);
  server.set_kind(Span::KIND_SERVER);
  add_attribute(server, "rpc.method").set_string_value(name);
  add_attribute(server, "rpc.system.name").set_string_value("grpc");
  add_attribute(server, "rpc.response.status_code").set_string_value(std::string(rpc::to_text(call.status.code)));
  if (is_server_error(call.status.code)) {
    server.mutable_status()->set_code(Span::Status::CODE_ERROR);
    server.mutable_status()->set_message(call.status.message);
  }
  Span& operation = *spans_.add_spans();
  if (describer_.describe_operation(call.path, call.request, operation)) {
    begin(operation, call, server.trace_id());
    operation.set_parent_span_id(server.span_id());
    operation.set_kind(Span::KIND_INTERNAL);
    for (const RequestStep& point : steps_of(call, log_)) {
      Span::Event& event = *operation.add_events();
      event.set_time_unix_nano(unix_time(point.at));
      event.set_name(std::string(point.name));
    }
  } else {
    spans_.mutable_spans()->RemoveLast();
  }
  const auto count = static_cast<std::size_t>(spans_.spans_size());
  exporter_.add(spans_.SerializeAsString(), count);  // which is nothing but the spans, with tag and length
}

}  // namespace node
