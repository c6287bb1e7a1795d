#include "core/node/gateway/json_output.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/node/gateway/gateway_response.h"
#include "core/node/gateway/json.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace node::inline lockstep_internal {
namespace {

constexpr std::size_t kUnreadJsonBytesMax = 256U << 10U;  // less when memory is tight

}  // namespace

void JsonOutput::start(rpc::HttpCall& call, const google::protobuf::MethodDescriptor& method) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  type_ = method.output_type();
  is_stream_ = method.server_streaming();
  if (is_stream_) suffix_ = call.delimits_parts() ? "}" : "}\n";
  else suffix_ = context_.style.is_standard ? "\n" : "";
  has_begun_ = waits_for_client_ = wants_drained_ = wants_headers_ = false;
  headers_.clear();
}

void JsonOutput::push(std::vector<std::string> parts) {
  if (status_) return;  // an earlier message could not be converted, and the call is about to end
  std::size_t size = 0;
  for (const std::string& part : parts) size += part.size();
  messages_.push_back(std::move(parts));
  const bool is_large = size > context_.options.small_answer_bytes;
  backlog_.use = is_stream_ ? io::MemoryUse::streams : is_large ? io::MemoryUse::answers : io::MemoryUse::output;
  backlog_.bytes += size;
  call_->set_backlog(backlog_);
  schedule();
}

void JsonOutput::send_headers() {
  if (!has_begun_ && !std::exchange(wants_headers_, true)) schedule();
}

void JsonOutput::close(rpc::Status status) {
  if (!status_) status_ = std::move(status);
  schedule();
}

void JsonOutput::want_drained() {
  wants_drained_ = true;
  schedule();
}

// The call forgets the backlog by itself when it ends.
void JsonOutput::stop() {
  call_ = nullptr;
  Sliced::unlink();
  writer_.reset();
  measurer_.reset();
  base::release(piece_);
  for (std::vector<std::string>& parts : messages_) context_.service.machine.off_loop().free(parts);
  messages_.clear();
  backlog_ = {};
  counted_piece_bytes_ = 0;
  status_.reset();
}

void JsonOutput::schedule() {
  if (!waits_for_client_ && !is_linked()) context_.slices.add(*this);
}

void JsonOutput::wait_for_client() {
  waits_for_client_ = true;
  call_->want_room(*this);
}

void JsonOutput::on_room() {
  waits_for_client_ = false;
  schedule();
}

void JsonOutput::run_slice() {
  const io::Slice slice = io::Slice::beside_others(context_.service.loop.budget());
  while (!messages_.empty()) {
    if (slice.is_over()) return schedule();
    if (has_begun_ && call_->queued_bytes() > std::min(kUnreadJsonBytesMax, call_->memory().stream_bytes_max())) return wait_for_client();
    step();
    if (call_ == nullptr) return;
  }
  if (status_) return end();
  if (wants_headers_) begin_response(200);
  if (!wants_drained_) return;
  if (has_begun_ && call_->queued_bytes() > 0) return wait_for_client();
  wants_drained_ = false;
  listener_.on_drained();
}

void JsonOutput::step() {
  constexpr std::size_t kUnmeasuredPiecesMax = 32;  // measuring doubles the work
  if (measurer_) return measure();
  const std::size_t piece_bytes = context_.service.tuning.json_piece_bytes;
  if (!writer_) begin_message();
  const std::size_t size_before = piece_.size();
  writer_->write(piece_, piece_bytes);
  context_.service.loop.budget().pay(io::Work::piece_parsed, 1 + (writer_->is_done() ? piece_.size() - size_before : piece_bytes) / 1024);
  if (!writer_->fault().empty()) return refuse_message(std::string(writer_->fault()));

  if (!is_measured_ && !writer_->is_done()) {
    const std::size_t unmeasured_bytes_max = std::min(kUnmeasuredPiecesMax * piece_bytes, call_->memory().stream_bytes_max());
    if (!context_.style.is_standard || piece_.size() >= unmeasured_bytes_max) measurer_ = writer_;
    if (context_.style.is_standard) count_piece();
  } else if (!is_measured_ && !is_stream_) {
    respond(gateway_answer(std::move(piece_.append(suffix_))));
  } else {
    begin_response(200);
    send_piece();
  }
}

void JsonOutput::measure() {
  const std::size_t piece_bytes = context_.service.tuning.json_piece_bytes;
  context_.service.loop.budget().pay(io::Work::piece_parsed, std::max<std::size_t>(piece_bytes / 1024, 1));
  measured_bytes_ += measurer_->measure(piece_bytes);
  if (!measurer_->is_done()) return;
  const std::string fault = measurer_->fault();
  measurer_.reset();
  if (!fault.empty()) return refuse_message(fault);

  is_measured_ = true;
  begin_response(200);
  call_->begin_part(piece_.size() + measured_bytes_ + suffix_.size());
  send_piece();
}

void JsonOutput::refuse_message(const std::string& fault) {
  // A client that took this for a failure of its write would repeat the write with a new idempotency key.
  const std::string outcome =
      is_stream_ ? "" : "the call has succeeded, so if it is a write, it was applied and must not be repeated; but ";
  status_ = context_.style.own_error(rpc::StatusCode::internal, outcome + "the " + std::string(type_->full_name()) +
                                                                    " cannot be written as JSON: " + fault + "; read it with gRPC");
  writer_.reset();
  base::release(piece_);
  count_piece();
  // The stream must not continue after a message that is missing.
  for (; !messages_.empty(); messages_.pop_front()) {
    freed_parts_ = 0;
    free_parts(messages_.front().size());
  }
}

void JsonOutput::count_piece() {
  if (piece_.size() == counted_piece_bytes_) return;
  backlog_.bytes = backlog_.bytes + piece_.size() - std::exchange(counted_piece_bytes_, piece_.size());
  call_->set_backlog(backlog_);
}

void JsonOutput::respond(rpc::HttpResponse response) {
  for (const auto& [name, value] : headers_) response.headers.push_back({std::string(name), value});
  listener_.release_call().respond(std::move(response));
}

void JsonOutput::begin_message() {
  std::vector<std::string>& parts = messages_.front();
  if (context_.style.is_standard && parts.size() > 1) {
    for (const std::string& part : std::span(parts).subspan(1)) parts.front().append(part);
    parts.resize(1);
  }
  writer_.emplace(context_.types, *type_, parts);
  is_measured_ = false;
  piece_ = is_stream_ ? R"({"result":)" : "";
  measured_bytes_ = freed_parts_ = 0;
}

void JsonOutput::send_piece() {
  const bool is_last = writer_->is_done();
  if (is_last) piece_ += suffix_;
  if (!piece_.empty()) call_->send(piece_);
  base::release(piece_);
  count_piece();
  free_parts(is_last ? messages_.front().size() : writer_->parts_done());
  if (!is_last) return;
  writer_.reset();
  messages_.pop_front();
}

// The first `count` of the first message.
void JsonOutput::free_parts(std::size_t count) {
  for (; freed_parts_ < count; ++freed_parts_) {
    std::string& part = messages_.front()[freed_parts_];
    backlog_.bytes -= part.size();
    base::release(part);
  }
  call_->set_backlog(backlog_);
}

void JsonOutput::begin_response(int status) {
  if (std::exchange(has_begun_, true)) return;
  rpc::HttpResponse head = gateway_answer("");
  head.status = status;
  for (const auto& [name, value] : headers_) head.headers.push_back({std::string(name), value});
  if (is_stream_) head.headers.push_back({"X-Accel-Buffering", "no"});  // nginx would hold the messages back
  call_->begin(std::move(head));
}

void JsonOutput::end() {
  const rpc::Status status = std::move(*status_);
  if (status.code != rpc::StatusCode::ok) {
    if (!is_stream_) return respond(gateway_error(status));
    begin_response(http_status_of(status.code));
    call_->send(R"({"error":)" + error_as_json(static_cast<int>(status.code), status.message) + suffix_);
  }
  if (!has_begun_) return respond({});  // a stream without any message
  listener_.release_call().end();
}

}  // namespace node
