#include "core/node/gateway/json_output.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/node/gateway/gateway_response.h"
#include "core/node/gateway/json.h"
#include "core/node/gateway/standard_json.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace node::inline lockstep_internal {
namespace {

constexpr std::size_t kUnreadJsonBytesMax = 256U << 10U;  // less when memory is tight

}  // namespace

class JsonOutput::Conversion final : public WorkerTask {
 public:
  Conversion(JsonOutput& output, std::string message) : output_(&output), type_(*output.type_), message_(std::move(message)) {}
  void run() override { json_ = to_standard_json(type_, message_); }
  void finished() override {
    if (output_ == nullptr) return;
    output_->conversion_ = nullptr;
    output_->schedule();
    output_->send_standard(std::move(json_));
  }
  void forget() { output_ = nullptr; }

 private:
  JsonOutput* output_;
  const google::protobuf::Descriptor& type_;  // the descriptor of a generated message
  const std::string message_;
  base::Result<std::string> json_;
};

void JsonOutput::start(rpc::HttpCall& call, const google::protobuf::MethodDescriptor& method) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  type_ = method.output_type();
  is_stream_ = method.server_streaming();
  suffix_ = !is_stream_ ? "" : call.delimits_parts() ? "}" : "}\n";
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
  forget_conversion();
  writer_.reset();
  measurer_.reset();
  base::release(piece_);
  for (std::vector<std::string>& parts : messages_) context_.service.machine.off_loop().free(parts);
  messages_.clear();
  backlog_ = {};
  status_.reset();
}

void JsonOutput::schedule() {
  if (!waits_for_client_ && conversion_ == nullptr && !is_linked()) context_.slices.add(*this);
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
    if (call_ == nullptr || conversion_ != nullptr) return;
  }
  if (status_) return end();
  if (wants_headers_) begin_response(200);
  if (!wants_drained_) return;
  if (has_begun_ && call_->queued_bytes() > 0) return wait_for_client();
  wants_drained_ = false;
  listener_.on_drained();
}

void JsonOutput::step() {
  if (context_.style.is_standard) return convert_standard();
  io::Budget& budget = context_.service.loop.budget();
  const std::size_t piece_bytes = context_.service.tuning.json_piece_bytes;
  if (measurer_) {
    budget.pay(io::Work::piece_parsed, std::max<std::size_t>(piece_bytes / 1024, 1));
    measured_bytes_ += measurer_->measure(piece_bytes);
    if (!measurer_->is_done()) return;
    measurer_.reset();
    begin_response(200);
    call_->begin_part(piece_.size() + measured_bytes_ + suffix_.size());
    return send_piece();
  }
  const bool is_first = !writer_;
  if (is_first) begin_message();
  writer_->write(piece_, piece_bytes);
  budget.pay(io::Work::piece_parsed, 1 + piece_.size() / 1024);
  if (is_first && !writer_->is_done()) {
    measurer_ = writer_;
  } else if (is_first && !is_stream_) {
    respond(gateway_answer(std::move(piece_)));
  } else {
    begin_response(200);
    send_piece();
  }
}

void JsonOutput::convert_standard() {
  std::string message;
  for (const std::string& part : messages_.front()) message += part;
  if (message.size() <= kStandardJsonOnLoopBytes) {
    context_.service.loop.budget().pay(io::Work::piece_parsed, 1 + message.size() / 64);
    return send_standard(to_standard_json(*type_, message));
  }
  auto conversion = std::make_unique<Conversion>(*this, std::move(message));
  conversion_ = conversion.get();
  context_.service.machine.off_loop().run(std::move(conversion));
}

void JsonOutput::send_standard(base::Result<std::string> json) {
  if (json && !is_stream_) return respond(gateway_answer(std::move(*json)));
  if (json) {
    if (json->ends_with('\n')) json->pop_back();  // each message is one line
    begin_response(200);
    call_->send(R"({"result":)" + *json + suffix_);
  } else {
    // A client that took this for a failure of its write would repeat the write with a new idempotency key.
    const std::string outcome =
        is_stream_ ? "" : "the call has succeeded, so if it is a write, it was applied and must not be repeated; but ";
    status_ = context_.style.own_error(
        rpc::StatusCode::internal,
        outcome + "the " + std::string(type_->full_name()) + " cannot be written as JSON: " + json.error().detail + "; read it with gRPC");
  }
  // The stream must not continue after a message that is missing.
  do {
    freed_parts_ = 0;
    free_parts(messages_.front().size());
    messages_.pop_front();
  } while (!json && !messages_.empty());
}

void JsonOutput::forget_conversion() {
  if (conversion_ != nullptr) std::exchange(conversion_, nullptr)->forget();
}

void JsonOutput::respond(rpc::HttpResponse response) {
  for (const auto& [name, value] : headers_) response.headers.push_back({std::string(name), value});
  listener_.release_call().respond(std::move(response));
}

void JsonOutput::begin_message() {
  writer_.emplace(*type_, messages_.front());
  piece_ = is_stream_ ? R"({"result":)" : "";
  measured_bytes_ = freed_parts_ = 0;
}

void JsonOutput::send_piece() {
  const bool is_last = writer_->is_done();
  if (is_last) piece_ += suffix_;
  call_->send(piece_);
  base::release(piece_);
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
