#include "core/etcd/tracing/tracer.h"

#include <utility>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/parse.h"
#include "core/etcd/state/txn.h"
#include "core/etcd/tracing/request_steps.h"
#include "core/etcd/tracing/trace_parent.h"

namespace etcd {

namespace {

using lockstep::records::Span;
using lockstep::records::TraceValue;

constexpr std::uint64_t kMillion = 1'000'000;

TraceValue& add_attribute(Span& span, const char* key) {
  lockstep::records::TraceAttribute& attribute = *span.add_attributes();
  attribute.set_key(key);
  return *attribute.mutable_value();
}

void add_range(Span& span, const std::string& key, const std::string& end) {
  add_attribute(span, "range_begin").set_string_value(key);
  add_attribute(span, "range_end").set_string_value(end);
}

// False: the call has no second span.
bool describe_operation(std::string_view path, std::string_view bytes, Span& span) {
  if (path == "/etcdserverpb.KV/Put") {
    span.set_name("put");
    etcdserverpb::PutRequest request;
    parse(request, bytes);  // a truncated request still has the key, which comes first
    add_attribute(span, "key").set_string_value(request.key());
  } else if (path == "/etcdserverpb.KV/Range") {
    span.set_name("range");
    etcdserverpb::RangeRequest request;
    parse(request, bytes);
    add_range(span, request.key(), request.range_end());
    add_attribute(span, "rev").set_int_value(request.revision());
    add_attribute(span, "limit").set_int_value(request.limit());
    add_attribute(span, "count_only").set_bool_value(request.count_only());
    add_attribute(span, "keys_only").set_bool_value(request.keys_only());
  } else if (path == "/etcdserverpb.KV/DeleteRange") {
    span.set_name("delete_range");
    etcdserverpb::DeleteRangeRequest request;
    parse(request, bytes);
    add_range(span, request.key(), request.range_end());
  } else if (path == "/etcdserverpb.KV/Txn") {
    span.set_name("txn");
    etcdserverpb::TxnRequest request;
    if (!parse(request, bytes)) return true;  // truncated
    add_attribute(span, "compare_len").set_int_value(request.compare_size());
    add_attribute(span, "success_len").set_int_value(request.success_size());
    add_attribute(span, "failure_len").set_int_value(request.failure_size());
    add_attribute(span, "read_only").set_bool_value(is_read_only(request));
  } else if (path == "/etcdserverpb.KV/Compact") {
    span.set_name("compact");
    etcdserverpb::CompactionRequest request;
    parse(request, bytes);
    add_attribute(span, "is_physical").set_bool_value(request.physical());
    add_attribute(span, "rev").set_int_value(request.revision());
  } else if (path == "/etcdserverpb.Lease/LeaseGrant") {
    span.set_name("lease_grant");
    etcdserverpb::LeaseGrantRequest request;
    parse(request, bytes);
    add_attribute(span, "id").set_int_value(request.id());
    add_attribute(span, "ttl").set_int_value(request.ttl());
  } else if (path == "/etcdserverpb.Lease/LeaseRevoke") {
    span.set_name("lease_revoke");
    etcdserverpb::LeaseRevokeRequest request;
    parse(request, bytes);
    add_attribute(span, "id").set_int_value(request.id());
  } else {
    return false;
  }
  return true;
}

// Only codes that indicate a server fault count (OpenTelemetry's conventions for gRPC, "Server").
bool is_server_error(rpc::StatusCode code) {
  using rpc::StatusCode;
  return code == StatusCode::unknown || code == StatusCode::deadline_exceeded || code == StatusCode::unimplemented ||
         code == StatusCode::internal || code == StatusCode::unavailable || code == StatusCode::data_loss;
}

}  // namespace

Tracer::Tracer(const io::World& world, const TracingConfig& config, const replica::Timeline& log)
    : world_(world),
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
  if (describe_operation(call.path, call.request, operation)) {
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

}  // namespace etcd
