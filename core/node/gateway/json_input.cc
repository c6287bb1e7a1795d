#include "core/node/gateway/json_input.h"

#include <memory>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/node/gateway/gateway_context.h"
#include "core/node/gateway/json.h"
#include "core/node/gateway/standard_json.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace node::inline lockstep_internal {
namespace {

base::Result<std::string> convert(const GatewayStyle& style, const google::protobuf::Descriptor& type, std::string_view json) {
  return style.is_standard ? from_standard_json(type, json) : from_json(type, json);
}

// etcd takes one value after the other, and a unary call ignores all but the first. In the standard style the whole text is one value.
std::string_view next_value(const GatewayStyle& style, std::string_view text) { return style.is_standard ? text : first_json(text); }

// Requires: `value` is a part of `text`.
std::size_t end_offset(std::string_view value, std::string_view text) {
  return static_cast<std::size_t>(value.data() - text.data()) + value.size();
}

}  // namespace

// --- the worker -------------------------------------------------------------------------------------

class LargeJsonQueue::Job final : public WorkerTask {
 public:
  Job(LargeJsonQueue& queue, const GatewayStyle& style, const google::protobuf::Descriptor& type, JsonInput::Text text)
      : queue_(&queue), style_(style), type_(type), text_(std::move(text)) {}

  void run() override {
    const std::string_view value = next_value(style_, std::string_view(text_.json).substr(text_.converted));
    text_.converted = end_offset(value, text_.json);
    has_value_ = !value.empty();
    request_ = convert(style_, type_, value);
  }

  void finished() override {
    if (queue_ == nullptr) return;
    queue_->job_ = nullptr;
    JsonInput* const input = std::exchange(queue_->owner_, nullptr);
    queue_->start_next();
    if (input == nullptr) return;
    input->is_with_worker_ = false;
    input->texts_.front() = std::move(text_);
    has_value_ ? input->deliver(std::move(request_)) : input->drop_text();
    input->schedule();
  }

  void forget_queue() { queue_ = nullptr; }

 private:
  LargeJsonQueue* queue_;  // null: destroyed
  const GatewayStyle style_;
  const google::protobuf::Descriptor& type_;  // the descriptor of a generated message
  JsonInput::Text text_;
  bool has_value_ = false;  // otherwise only blanks were left
  base::Result<std::string> request_;
};

LargeJsonQueue::~LargeJsonQueue() {
  if (job_ != nullptr) job_->forget_queue();
}

void LargeJsonQueue::add(JsonInput& input) {
  waiting_.push_back(input);
  start_next();
}

void LargeJsonQueue::remove(JsonInput& input) {
  input.base::ListNode<JsonInput>::unlink();
  if (owner_ == &input) owner_ = nullptr;
}

void LargeJsonQueue::start_next() {
  if (job_ != nullptr || waiting_.is_empty()) return;
  owner_ = &waiting_.pop_front();
  auto job = std::make_unique<Job>(*this, owner_->context_.style, *owner_->type_, std::move(owner_->texts_.front()));
  job_ = job.get();
  off_loop_.run(std::move(job));
}

// --- the input of one call ----------------------------------------------------------------------------

void JsonInput::start(rpc::HttpCall& call, const google::protobuf::Descriptor& type) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  memory_ = &call.memory();
  type_ = &type;
  has_last_ = is_paused_ = false;
}

bool JsonInput::has_room_for(std::size_t size) const {
  if (counted_bytes_ + size <= rpc::kFreeHttpBytes) return true;
  return counted_bytes_ <= context_.options.http.body_bytes_max && memory_->has_room_for_request(counted_bytes_, counted_bytes_ + size);
}

void JsonInput::add(std::string json, bool is_last) {
  if (call_ == nullptr) return;
  const std::size_t bytes = sizeof(Text) + json.capacity();
  memory_->change(io::MemoryUse::requests, counted_bytes_, counted_bytes_ + bytes);
  texts_.push_back({std::move(json), 0, bytes});
  has_last_ = is_last;
  if (is_idle()) context_.slices.begin(*this);
}

void JsonInput::pause(bool is_paused) {
  is_paused_ = is_paused;
  schedule();
}

void JsonInput::stop() {
  if (std::exchange(call_, nullptr) == nullptr) return;
  Sliced::unlink();
  context_.large_inputs.remove(*this);
  is_with_worker_ = false;
  texts_.clear();
  memory_->change(io::MemoryUse::requests, counted_bytes_, 0);
}

void JsonInput::schedule() {
  if (is_idle() && (!texts_.empty() || has_last_)) context_.slices.add(*this);
}

void JsonInput::run_slice() {
  const io::Slice slice = io::Slice::beside_others(context_.service.loop.budget());
  while (is_idle() && !texts_.empty() && !slice.is_over()) convert_next();
  if (!is_idle() || !texts_.empty()) return schedule();
  if (std::exchange(has_last_, false)) listener_.on_input_end();
}

void JsonInput::convert_next() {
  Text& text = texts_.front();
  const std::string_view rest = std::string_view(text.json).substr(text.converted);
  const std::size_t bytes_max = context_.style.is_standard ? kStandardJsonOnLoopBytes : context_.service.tuning.json_on_loop_bytes;
  const std::string_view value = next_value(context_.style, rest.substr(0, bytes_max));
  const std::size_t size = end_offset(value, rest);
  context_.service.loop.budget().pay(io::Work::piece_parsed, 1 + size / 1024);
  if (size == bytes_max && size < rest.size()) {
    is_with_worker_ = true;
    return context_.large_inputs.add(*this);
  }
  if (value.empty()) return drop_text();
  text.converted += size;
  deliver(convert(context_.style, *type_, value));
}

void JsonInput::deliver(base::Result<std::string> request) {
  if (!request || texts_.front().converted == texts_.front().json.size()) drop_text();
  listener_.on_request(std::move(request));
}

void JsonInput::drop_text() {
  memory_->change(io::MemoryUse::requests, counted_bytes_, counted_bytes_ - texts_.front().counted);
  texts_.pop_front();
}

}  // namespace node
