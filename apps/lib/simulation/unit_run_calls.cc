// The part of a unit test (unit_run.h) that runs calls and streams.
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

#include "apps/lib/simulation/unit_run.h"
#include "core/base/text.h"
#include "core/service/protocol.h"

namespace simulation::inline lockstep_internal {

namespace {

lockstep::Error error_in(const sim::service::Execution& step) {
  return {static_cast<lockstep::Code>(step.answer.code), step.error_message};
}

}  // namespace

void UnitRun::set_metadata(std::string name, std::string value) {
  service::set_item(metadata_, base::lower(name), std::move(value));
  if (metadata_.back().second.empty()) metadata_.pop_back();
  if (const std::string wrong = service::check_metadata(metadata_); !wrong.empty()) fail("bad metadata: " + wrong);
}

lockstep::Result<std::string> UnitRun::authenticate() const {
  const auto& authenticator = lockstep::detail::definition_of(*outside_).authenticator;
  if (caller_ || !authenticator) return caller_.value_or("");
  if (!*authenticator || !**authenticator) fail("the service's authenticator is not set up; name the caller with as()");

  lockstep::Metadata metadata([this](std::string_view name) -> std::optional<std::string_view> {
    const auto found = std::ranges::find_if(metadata_, [name](const auto& item) { return item.first == name; });
    return found == metadata_.end() ? std::nullopt : std::optional<std::string_view>(found->second);
  });
  metadata.wall_time += reference_->moment.wall_time;
  return lockstep::detail::run_outside_handlers([&] { return (**authenticator)(metadata); });
}

// The error is the one that a member gives before it runs the handler.
lockstep::Result<sim::service::Call> UnitRun::make_call(std::string_view method, TestRequest request, const Message& response,
                                                        bool is_stream) {
  const std::string name(method);
  const lockstep::detail::Method* const own = sim::service::find_method(definition(), method);
  if (own == nullptr) fail(definition().name + " has no handler for the method \"" + name + "\"");
  if (own->is_stream != is_stream) fail("use " + std::string(is_stream ? "call()" : "stream()") + " for " + name);
  const std::string request_type(own->request->GetTypeName());
  const bool has_request_type = request.message == nullptr || request.message->GetDescriptor() == own->request->GetDescriptor();
  if (!has_request_type || response.GetDescriptor() != own->response->GetDescriptor()) {
    fail(name + " takes " + request_type + " and returns " + std::string(own->response->GetTypeName()));
  }

  const std::unique_ptr<Message> message(own->request->New());
  if (request.message == nullptr && !google::protobuf::TextFormat::ParseFromString(std::string(request.text), message.get())) {
    fail("`" + std::string(request.text) + "` is not a " + request_type + " in protobuf text, which looks like `id: 7 name: \"a\"`");
  }
  const lockstep::Result<std::string> caller = authenticate();
  if (!caller) return caller.error();

  if (request.message != nullptr) message->CopyFrom(*request.message);
  if (own->is_write) message->DiscardUnknownFields();
  const std::string bytes = lockstep::detail::encode(*message);
  sim::service::Call call{.method = own, .request = sim::service::parse_as(*own->request, bytes), .caller = *caller, .metadata = metadata_};
  if (call.request == nullptr)
    return lockstep::Error{lockstep::Code::invalid_argument, service::malformed(*own->request->GetDescriptor()).message};
  if (const std::optional<rpc::Status> refused = read_key(definition(), call)) {
    return lockstep::Error{static_cast<lockstep::Code>(refused->code), refused->message};
  }
  return call;
}

sim::service::Execution UnitRun::perform(sim::service::Call call) {
  const std::string& name = call.method->name;
  call.method = sim::service::find_method(definition(), name);
  if (call.method == nullptr) fail("a call of " + name + " is still open, but the new release lacks that method");
  if (call.method->is_write) ++reference_->moment.index;
  sim::service::Execution step = reference_->perform_once(call);
  check_findings();
  return step;
}

// --- calls --------------------------------------------------------------------------------------------

std::shared_ptr<UnitRun::Slot> UnitRun::start(std::string_view method, TestRequest request, const Message& response) {
  const lockstep::Result<sim::service::Call> call = make_call(method, request, response, false);
  if (!call) return std::make_shared<Slot>(call.error());
  auto slot = std::make_shared<Slot>();
  waiting_.push_back({*call, slot});
  run_woken_calls();
  return slot;
}

void UnitRun::wake(const sim::service::Execution& step) {
  for (WaitingCall& call : waiting_) {
    if (call.condition.empty() ? !step.changes.empty() : std::ranges::count(step.notified, call.condition) > 0) call.is_woken = true;
  }
}

void UnitRun::run_woken_calls() {
  waiting_.remove_if([](const WaitingCall& call) { return call.slot.expired(); });
  while (true) {
    const auto call = std::ranges::find_if(waiting_, &WaitingCall::is_woken);
    if (call == waiting_.end()) return;
    call->is_woken = false;
    const sim::service::Execution step = perform(call->call);
    if (step.waits_for) {
      call->condition = *step.waits_for;
      continue;
    }
    *call->slot.lock() = step.answer.code == 0 ? lockstep::Result<std::string>(step.answer.response) : error_in(step);
    waiting_.erase(call);
    wake(step);
  }
}

void UnitRun::end_step(const sim::service::Execution& step) {
  check_findings();
  wake(step);
  run_woken_calls();
}

// --- streams ------------------------------------------------------------------------------------------

class UnitRun::Source final : public lockstep::detail::StreamSource {
 public:
  Source(std::shared_ptr<UnitRun> test, lockstep::Result<sim::service::Call> call) : test_(std::move(test)), call_(std::move(call)) {}

  bool next(Message& message, std::optional<lockstep::Duration> /*timeout*/, std::optional<lockstep::Error>& error) override {
    const std::optional<std::string> bytes = call_ && !has_ended_ ? read() : std::nullopt;
    if (bytes && !lockstep::detail::parse_message(*bytes, message)) test_->fail("a stream's message has a string field that is not UTF-8");
    if (!call_) error = call_.error();
    else if (!bytes && !has_ended_) error = {lockstep::Code::deadline_exceeded, "lockstep: the stream has no new message"};
    return bytes.has_value();
  }

 private:
  std::optional<std::string> read() {
    for (std::size_t skips = 0; skips < kEndlessSteps; ++skips) {
      const sim::service::Execution step = test_->perform(*call_);
      has_ended_ = step.is_end;
      if (step.answer.code != 0) call_ = error_in(step);
      if (!call_ || has_ended_ || step.waits_for) return std::nullopt;
      if (!call_->method->cursor) return std::exchange(last_, step.answer.response) != step.answer.response ? last_ : std::nullopt;

      call_->request = sim::service::parse_as(*call_->request, step.next_request);
      if (call_->request == nullptr) test_->fail("a cursor has set a position that is not UTF-8");
      if (!step.is_skip) return step.answer.response;
    }
    test_->fail("the cursor " + call_->method->name + " skips for ever");
  }

  const std::shared_ptr<UnitRun> test_;
  lockstep::Result<sim::service::Call> call_;  // or the error that has ended the stream
  bool has_ended_ = false;                     // with the status OK
  std::optional<std::string> last_;            // the last message of a live query
};

std::unique_ptr<lockstep::detail::StreamSource> UnitRun::open(std::string_view method, TestRequest request, const Message& response) {
  return std::make_unique<Source>(shared_from_this(), make_call(method, request, response, true));
}

}  // namespace simulation

std::string lockstep::detail::error_text(const Error& error) {
  return rpc::to_text(rpc::Status{static_cast<rpc::StatusCode>(error.code), error.message});
}

std::ostream& lockstep::operator<<(std::ostream& out, Code code) { return out << rpc::to_text(static_cast<rpc::StatusCode>(code)); }
