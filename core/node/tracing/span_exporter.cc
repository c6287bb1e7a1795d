#include "core/node/tracing/span_exporter.h"

#include <algorithm>
#include <utility>

#include "core/api/trace.pb.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::string_view kExportPath = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
constexpr char kResourceTag = 1U << 3U | 2U;  // in ResourceSpans
constexpr char kScopeTag = 2U << 3U | 2U;

void append_part(std::string& out, char tag, std::string_view bytes) {
  out += tag;
  std::size_t size = bytes.size();
  for (; size >= 0x80U; size >>= 7U) out += static_cast<char>(size | 0x80U);
  out += static_cast<char>(size);
  out += bytes;
}

std::string encoded_resource(const TracingConfig& config) {
  lockstep::records::Resource resource;
  const auto add = [&resource](const char* key, const std::string& value) {
    lockstep::records::TraceAttribute& attribute = *resource.add_attributes();
    attribute.set_key(key);
    attribute.mutable_value()->set_string_value(value);
  };
  add("service.name", config.service_name);
  if (!config.instance_id.empty()) add("service.instance.id", config.instance_id);
  std::string out;
  append_part(out, kResourceTag, resource.SerializeAsString());
  return out;
}

}  // namespace

SpanExporter::SpanExporter(const io::World& world, const TracingConfig& config)
    : world_(world), config_(config), resource_(encoded_resource(config)) {}

void SpanExporter::add(std::string spans, std::size_t count) {
  if (waiting_spans_ + count > kSpansMax || waiting_bytes_ + spans.size() > kSpanBytesMax) {
    dropped_ += count;
    return;
  }
  waiting_spans_ += count;
  waiting_bytes_ += spans.size();
  waiting_.push_back({std::move(spans), count});
  if (sent_ > 0) return;  // the response continues the export
  if (!is_failing_ && waiting_spans_ >= kBatchSpans) return world_.clock.arm(timer_, world_.clock.now());
  if (!timer_.is_armed()) arm();
}

void SpanExporter::arm() { world_.clock.arm(timer_, world_.clock.now() + kDelay); }

void SpanExporter::flush() {
  if (sent_ > 0 || waiting_.empty()) return;
  timer_.disarm();
  if (channel_ == nullptr || channel_->is_closed()) {
    channel_ = std::make_unique<rpc::Channel>(world_, config_.collector, rpc::ChannelOptions(), nullptr);
  }
  lockstep::records::ScopeSpans scope;
  scope.mutable_scope()->set_name("lockstep");
  std::string spans = scope.SerializeAsString();
  for (std::size_t count = 0; sent_ < waiting_.size() && count < kBatchSpans; ++sent_) {
    count += waiting_[sent_].count;
    spans += waiting_[sent_].bytes;
  }
  std::string resource_spans = resource_;
  append_part(resource_spans, kScopeTag, spans);
  std::string request;
  append_part(request, kResourceTag, resource_spans);  // field 1 of TraceExport, as it happens
  rpc::CallOptions options;
  options.deadline = world_.clock.now() + kTimeout;
  channel_->unary(kExportPath, request, options, *this);
}

void SpanExporter::on_message(std::string_view message) {
  lockstep::records::TraceExportAnswer answer;
  if (parse(answer, message) && answer.partial_success().rejected_spans() > 0) {
    dropped_ += static_cast<std::uint64_t>(answer.partial_success().rejected_spans());
    world_.observer.log(
        io::Level::warn, "the trace collector rejected spans",
        {{"count", answer.partial_success().rejected_spans()}, {"error", std::string_view(answer.partial_success().error_message())}});
  }
}

void SpanExporter::drop_first() {
  waiting_spans_ -= waiting_.front().count;
  waiting_bytes_ -= waiting_.front().bytes.size();
  waiting_.pop_front();
}

void SpanExporter::on_status(const rpc::Status& status) {
  const std::size_t sent = std::exchange(sent_, 0);
  const bool is_delivered = status.code == rpc::StatusCode::ok;
  const bool comes_again = status.code == rpc::StatusCode::unavailable || status.code == rpc::StatusCode::deadline_exceeded;
  for (std::size_t i = 0; i < sent && !comes_again; ++i) {
    if (!is_delivered) dropped_ += waiting_.front().count;
    drop_first();
  }
  if (!is_delivered && !is_failing_) {
    world_.observer.log(io::Level::warn, "traces cannot be exported",
                        {{"address", io::to_text(config_.collector)}, {"error", std::string_view(status.message)}});
  } else if (is_delivered && is_failing_) {
    world_.observer.log(io::Level::info, "traces are exported again", {{"spans-dropped", static_cast<std::int64_t>(dropped_)}});
  }
  is_failing_ = !is_delivered;
  if (!waiting_.empty()) arm();
}

}  // namespace node
