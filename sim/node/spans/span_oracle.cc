#include "sim/node/spans/span_oracle.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/format.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

namespace {

using TracedSpan = lockstep::records::Span;

// A client's trace ID consists of these bytes, followed by the call's number in four bytes.
constexpr std::string_view kOwnTrace = "\x01\x23\x45\x67\x89\xab\xcd\xef\xfe\xdc\xba\x98";
constexpr std::string_view kOwnTraceText = "0123456789abcdeffedcba98";
constexpr std::string_view kOwnSpan = "\xf0\xe1\xd2\xc3\xb4\xa5\x96\x87";
constexpr std::string_view kOwnSpanText = "f0e1d2c3b4a59687";

template <typename Owner>
std::string attribute_of(const Owner& owner, std::string_view key) {
  const auto found = std::ranges::find_if(owner.attributes(), [key](const auto& one) { return one.key() == key; });
  return found == owner.attributes().end() ? std::string() : found->value().string_value();
}

std::string span_status(const TracedSpan& server) { return attribute_of(server, "rpc.response.status_code"); }
bool went_well(const TracedSpan& server) { return span_status(server) == rpc::to_text(rpc::StatusCode::ok); }

bool is_id(std::string_view id, std::size_t bytes) { return id.size() == bytes && id.find_first_not_of('\0') != std::string_view::npos; }

std::string fault_in_server(const TracedSpan& span) {
  using rpc::StatusCode;
  constexpr std::array kOfServer = {StatusCode::unknown,  StatusCode::deadline_exceeded, StatusCode::unimplemented,
                                    StatusCode::internal, StatusCode::unavailable,       StatusCode::data_loss};
  if (span.kind() != TracedSpan::KIND_SERVER) return "it is not a server span, and does not follow one";
  if (!is_id(span.trace_id(), 16) || !is_id(span.span_id(), 8)) return "it lacks a trace ID or a span ID";
  if (span.start_time_unix_nano() == 0 || span.start_time_unix_nano() > span.end_time_unix_nano()) return "it ends before it begins";
  if (attribute_of(span, "rpc.method") != span.name() || attribute_of(span, "rpc.system.name") != "grpc")
    return "its attribute rpc.method or rpc.system.name is wrong";
  const std::string status = span_status(span);
  const bool is_error = std::ranges::any_of(kOfServer, [&status](StatusCode code) { return rpc::to_text(code) == status; });
  if (status.empty() || is_error != (span.status().code() == TracedSpan::Status::CODE_ERROR))
    return "its status does not match `" + status + "`";
  return {};
}

std::string fault_in_operation(const std::vector<TracedOperation>& operations, const TracedSpan& server, const TracedSpan* span) {
  const auto kind = std::ranges::find(operations, server.name(), &TracedOperation::method);
  if (kind == operations.end()) return span == nullptr ? std::string() : "it has the unexpected child span " + span->name();
  if (span == nullptr || span->name() != kind->name) return "it lacks the child span " + kind->name;
  const bool is_within = span->trace_id() == server.trace_id() && span->parent_span_id() == server.span_id();
  if (!is_within || !is_id(span->span_id(), 8) || span->span_id() == server.span_id())
    return "its child span lies outside it, or has an invalid ID";
  std::uint64_t before = std::max(server.start_time_unix_nano(), span->start_time_unix_nano());
  for (const TracedSpan::Event& step : span->events()) {
    if (step.time_unix_nano() < before) return "its step `" + step.name() + "` is out of order";
    before = step.time_unix_nano();
  }
  if (before != span->end_time_unix_nano() || before > server.end_time_unix_nano())
    return "its last step does not end with the child span, or ends after the server span";
  const auto has = [span](std::string_view name) {
    return std::ranges::any_of(span->events(), [name](const TracedSpan::Event& step) { return step.name() == name; });
  };
  if (!has("answered")) return "it lacks the step `answered`";
  if (went_well(server) && kind->is_write && !has("applied")) return "the write succeeded, but the span lacks the step `applied`";
  if (went_well(server) && kind->method == "etcdserverpb.KV/Range" && !has("reading"))
    return "the range succeeded, but the span lacks the step `reading`";
  return {};
}

// Returns nullopt if the trace ID is not one that a client generates.
std::optional<std::uint64_t> call_of(std::string_view trace_id) {
  if (!trace_id.starts_with(kOwnTrace)) return std::nullopt;
  std::uint64_t number = 0;
  for (const char byte : trace_id.substr(kOwnTrace.size())) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

std::uint64_t SpanOracle::add(TracedCall call) {
  const std::uint64_t number = calls_.size();
  calls_.emplace(number, std::move(call));
  return number;
}

std::string SpanOracle::trace_parent(std::uint64_t call) const {
  const std::string trace = base::format("-{}{:08x}-", kOwnTraceText, static_cast<std::uint32_t>(call));
  const std::string ids = trace + std::string(kOwnSpanText);
  // A later version may have more flags and fields.
  const std::array<std::string, 3> recorded = {"00" + ids + "-01", "00" + ids + "-03", "cc" + ids + "-09-later"};
  const std::array<std::string, 7> malformed = {"ff" + ids + "-01",
                                                "00" + ids + "-01-more",
                                                "00" + ids + "-09",
                                                "00" + ids,
                                                "00" + ids + "0-01",
                                                "00" + trace + "0000000000000000-01",
                                                "00" + trace + "F0E1D2C3B4A59687-01"};
  switch (calls_.at(call).parent) {
    case Parent::recorded: return recorded[call % recorded.size()];
    case Parent::malformed: return malformed[call % malformed.size()];
    case Parent::unrecorded: break;
  }
  return "00" + ids + (call % 2 == 0 ? "-00" : "-02");
}

void SpanOracle::on_export(std::string_view bytes, bool is_settled) {
  lockstep::records::TraceExport request;
  const bool is_read = request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) && request.resource_spans_size() == 1;
  const std::string fault = is_read ? fault_in(request.resource_spans(0), is_settled) : "a span export cannot be parsed";
  if (!fault.empty()) findings_.safety(kName, fault);
}

std::string SpanOracle::fault_in(const lockstep::records::ResourceSpans& batch, bool is_settled) {
  const std::string member = attribute_of(batch.resource(), "service.instance.id");
  if (member.empty() || attribute_of(batch.resource(), "service.name") != "etcd")
    return "a span export lacks the member's name or the service name etcd";
  if (batch.scope_spans_size() != 1 || batch.scope_spans(0).spans().empty()) return "member " + member + " sent an export without spans";
  const auto& spans = batch.scope_spans(0).spans();
  for (int at = 0; at < spans.size(); ++at) {
    const Span& server = spans[at];
    const bool has_operation = at + 1 < spans.size() && spans[at + 1].kind() == Span::KIND_INTERNAL;
    const Span* const operation = has_operation ? &spans[++at] : nullptr;
    ++count_;
    std::string fault = fault_in_server(server);
    if (fault.empty()) fault = fault_in_operation(operations_, server, operation);
    if (fault.empty()) fault = fault_in_call(member, server, operation);
    if (fault.empty() && settled_.contains(member + server.span_id())) fault = "the collector has already accepted it";
    if (!fault.empty()) return "the span " + server.name() + " of member " + member + " is wrong: " += fault;
    if (is_settled) settled_.insert(member + server.span_id());
  }
  return {};
}

std::string SpanOracle::fault_in_call(std::string_view member, const Span& server, const Span* operation) {
  const std::optional<std::uint64_t> number = call_of(server.trace_id());
  if (!number)
    return allows_others_ && server.parent_span_id().empty() ? std::string()
                                                             : "neither a client nor the sampling rate selected the call for tracing";
  const auto known = calls_.find(*number);
  if (known == calls_.end()) return "no client sent its trace ID";
  TracedCall& call = known->second;
  if (call.parent != Parent::recorded) return "the call should not be traced, because its traceparent is `" + trace_parent(*number) + "`";
  if (server.parent_span_id() != kOwnSpan || server.trace_state() != kTraceState)
    return "its parent or its trace state differs from what the client sent";
  if (member != member_name(call.machine) || "/" + server.name() != call.path) return "its client called another member or method";
  if (call.is_done && !went_well(server)) return "its client's request succeeded, but its status is " + span_status(server);
  const std::string key = operation == nullptr ? "" : attribute_of(*operation, "key") + attribute_of(*operation, "range_begin");
  if (went_well(server) && key != call.key) return "its key is `" + key + "` instead of `" + call.key + "`";
  call.has_span = true;
  return {};
}

}  // namespace sim
