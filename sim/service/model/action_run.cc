#include "sim/service/model/action_run.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "core/base/hash.h"
#include "lockstep/encoding.h"
#include "lockstep/text.h"
#include "sim/service/model/key_memory.h"

namespace sim::service::inline lockstep_internal {

namespace {

// Ends an action that loops while its calls fail.
constexpr std::size_t kStepsMax = 300;

}  // namespace

class ActionRun::Source final : public lockstep::detail::StreamSource {
 public:
  Source(ActionRun& run, Call call) : run_(run), call_(std::move(call)) {}
  bool next(google::protobuf::Message& message, std::optional<lockstep::Duration> timeout, std::optional<lockstep::Error>& error) override {
    if (!end_) {
      const Past& past = run_.perform(call_, timeout, message);
      if (!past.error && !past.is_end) return true;
      error = past.error;
      const bool has_timed_out = past.is_unknown && past.error->code == lockstep::Code::deadline_exceeded;
      if (has_timed_out) return false;
      end_ = past;
    }
    run_.is_unknown_ = end_->is_unknown;
    error = end_->error;
    return false;
  }

 private:
  ActionRun& run_;
  const Call call_;
  std::optional<Past> end_;
};

ActionRun::ActionRun(const Workload& workload, Line line, std::uint32_t number, ClientMemory& memory, Findings& findings, Counts& counts)
    : workload_(workload), line_(std::move(line)), number_(number), memory_(memory), findings_(findings), counts_(counts) {}

ActionRun::Step ActionRun::next() {
  if (line_.action == nullptr) {
    if (!past_.empty()) return {};
    past_.emplace_back();
    Call call = line_.call;
    call.caller = workload_.definition().authenticator ? std::string(kAdministrator) : memory_.caller;
    return call;
  }
  if (past_.size() == kStepsMax) return {};
  position_ = draw_count_ = unique_count_ = 0;
  stream_count_ = 0;
  metadata_.clear();
  is_unknown_ = false;
  objects_ = memory_.objects;
  left_at_.reset();
  const lockstep::detail::Outcome outcome = lockstep::detail::catch_exceptions([this] {
    line_.action->body(*this);
    return lockstep::detail::Outcome();
  });
  const auto* const error = std::get_if<lockstep::Error>(&outcome);
  if (left_at_ && error != nullptr) return *left_at_;
  if (left_at_) {
    report("catches the exception with which call() and sleep() leave it; do not use `catch (...)`");
  } else if (error != nullptr) {
    const std::size_t colon = std::min(error->message.find(':'), error->message.size());
    report("threw an exception" + error->message.substr(colon) + "; any call may fail, so test each result before you use it");
  } else if (position_ < past_.size()) {
    report("ended earlier when it ran again; take all choices from the client, and keep state only in client.memory()");
  } else {
    memory_.objects = std::move(objects_);
  }
  return {};
}

void ActionRun::on_result(const rpc::Status& status, std::string response, bool is_known) {
  Past& call = past_.back();
  if (status.code != rpc::StatusCode::ok) call.error = {static_cast<lockstep::Code>(status.code), status.message};
  call.response = std::move(response);
  call.is_unknown = !is_known;
  if (line_.action == nullptr) return;
  const Call& made = std::get<Call>(*left_at_);
  last_call_ = call_text(made) + ": " + answer_text(made, {static_cast<std::uint8_t>(status.code), call.response});
}

void ActionRun::on_stream_end() { past_.back().is_end = true; }

const ActionRun::Past& ActionRun::take_step(std::string what, Step step) {
  if (left_at_) leave_action();
  if (position_ == past_.size()) {
    past_.push_back({std::move(what)});
    left_at_ = std::move(step);
    leave_action();
  }
  if (past_[position_].what != what) {
    fail("did something else when it ran again; take all choices from the client, and keep state only in client.memory()");
  }
  return past_[position_++];
}

Call ActionRun::make_call(std::string_view method, const google::protobuf::Message& request, const google::protobuf::Message& response,
                          bool is_stream) {
  Call call = line_.call;
  call.method = find_method(workload_.definition(), method);
  const std::string name(method);
  if (call.method == nullptr) fail("calls \"" + name + "\", but " + workload_.definition().name + " has no handler of that name");
  if (request.GetDescriptor() != call.method->request->GetDescriptor() ||
      response.GetDescriptor() != call.method->response->GetDescriptor()) {
    fail("uses the wrong types: " + name + " takes " + std::string(call.method->request->GetTypeName()) + " and returns " +
         std::string(call.method->response->GetTypeName()));
  }
  if (call.method->is_stream != is_stream) fail("must use " + std::string(is_stream ? "call()" : "stream()") + " for " + name);
  call.request = parse_as(request, lockstep::detail::encode(request));
  if (call.request == nullptr) fail("sends a " + name + " request with a string that is not UTF-8; declare that field as bytes");
  call.caller = memory_.caller;
  call.metadata = metadata_;
  if (const std::optional<rpc::Status> refused = read_key(workload_.definition(), call)) {
    fail("sets an idempotency key that members refuse (" + refused->message + ")");
  }
  workload_.authenticate(call);
  return call;
}

const ActionRun::Past& ActionRun::perform(Call call, std::optional<lockstep::Duration> timeout, google::protobuf::Message& response) {
  if (timeout) call.timeout = std::max<base::Duration>(*timeout, std::chrono::milliseconds(1));
  const std::string name = call.method->name;
  const std::string what = name + " " + lockstep::detail::encode(*call.request);
  const Past& past = take_step(what, std::move(call));
  is_unknown_ = past.is_unknown;
  if (past.error || lockstep::detail::parse_message(past.response, response)) return past;
  fail("received a response to " + name + " that cannot be parsed; a string field in it is probably not UTF-8");
}

std::optional<lockstep::Error> ActionRun::call_into(std::string_view method, const google::protobuf::Message& request,
                                                    google::protobuf::Message& response, std::optional<lockstep::Duration> timeout,
                                                    bool is_stale) {
  Call call = make_call(method, request, response, false);
  if (is_stale && call.method->is_write) fail("uses call_stale() for the write " + call.method->name);
  call.is_stale = is_stale;
  if (is_stale) call.member.reset();  // only the client of the sessions keeps a position
  return perform(std::move(call), timeout, response).error;
}

std::unique_ptr<lockstep::detail::StreamSource> ActionRun::open_stream(std::string_view method, const google::protobuf::Message& request,
                                                                       const google::protobuf::Message& response) {
  Call call = make_call(method, request, response, true);
  call.stream = stream_count_++;
  return std::make_unique<Source>(*this, std::move(call));
}

void ActionRun::set_metadata(std::string name, std::string value) {
  ::service::set_item(metadata_, std::move(name), std::move(value));
  if (const std::string wrong = ::service::check_metadata(metadata_); !wrong.empty()) fail("sets bad metadata: " + wrong);
}

void ActionRun::sleep(lockstep::Duration time) { take_step({}, std::max(time, base::Duration())); }

std::uint64_t ActionRun::draw(std::optional<std::uint64_t> max) {
  if (!max) fail("calls between() with an empty range, or pick() with no choices");
  const std::uint64_t position = draw_count_++;
  const std::uint64_t number = position < line_.choices.size() ? line_.choices[position] : base::mix64(line_.seed, position);
  return *max == UINT64_MAX ? number : number % (*max + 1);
}

std::string ActionRun::unique() {
  const std::string text = "c" + std::to_string(memory_.number) + "-" + std::to_string(number_);
  return unique_count_++ == 0 ? text : text + "-" + std::to_string(unique_count_);
}

void ActionRun::check(bool holds, std::string_view what) {
  if (!holds) fail("found that \"" + std::string(what) + "\" does not hold");
}

void ActionRun::reached(std::string_view probe) {
  const auto count = counts_.find(probe_count(probe));
  if (count == counts_.end()) fail("reaches the probe \"" + std::string(probe) + "\"; declare it with Simulation::sometimes()");
  if (position_ == past_.size()) ++count->second;  // the earlier ones are counted already
}

void ActionRun::report(const std::string& problem) {
  if (counts_.contains(kLateRetries)) return;
  const std::string after = last_call_.empty() ? "" : " (after " + last_call_ + ")";
  findings_.safety(kName, "the action \"" + line_.action->name + "\" " + problem + after, {.operation = subject});
}

void ActionRun::fail(const std::string& problem) {
  if (!left_at_) report(problem);
  left_at_ = Step();
  leave_action();
}

}  // namespace sim::service
