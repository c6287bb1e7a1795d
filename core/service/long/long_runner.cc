#include "core/service/long/long_runner.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "core/base/overloaded.h"
#include "core/service/engine/cursor.h"
#include "core/service/protocol.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

namespace {

using lockstep::detail::Outcome;

// A cursor's client should get messages now and then, however much each has to read.
constexpr std::uint64_t kOperationsPerBatch = 100'000;

Outcome run_catching(const std::function<Outcome()>& function) {
  bool lacked_memory = false;
  return lockstep::detail::catch_exceptions(function, &lacked_memory);
}

}  // namespace

RunningHandler LongRequest::handler() const {
  return {.kind = "long read",
          .name = method != nullptr ? std::string_view(method->name) : "(a function)",
          .caller = caller,
          .may_block = true,
          .role = HandlerRole::method,
          .request = bytes,
          .sees_caller = method == nullptr || method->sees_caller};
}

void LongRunner::begin(LongRequest request, std::optional<CrashRecord> record, std::shared_ptr<FrozenState> state) {
  request_ = std::move(request);
  record_ = record;
  state_ = std::move(state);
}

std::shared_ptr<FrozenState> LongRunner::end() {
  request_ = {};
  method_ = nullptr;
  message_.reset();
  return std::move(state_);
}

base::Status LongRunner::run(sqlite::Rows& store) {
  RunningHandler which = request_.handler();
  which.record = record_;
  const WatchedHandler watched(watch_, which);
  if (Outcome prepared = run_catching([this] { return prepare(); }); !lockstep::detail::is_success(prepared)) {
    make_sendable(std::get<lockstep::Error>(prepared));
    batch_.answers.push_back(Answer::of(std::get<lockstep::Error>(prepared)));
    batch_.is_last = true;
    return {};
  }

  FrozenRows rows(schema_->definition(), *state_, store);
  for (std::size_t bytes = 0; !batch_.is_last && bytes < batch_bytes_ && rows.operation_count() < kOperationsPerBatch && rows.goes_on();)
    bytes += take_step(rows);
  return rows.status();
}

Outcome LongRunner::prepare() {
  if (!schema_) schema_.emplace(make_service_()).definition().reads_may_throw = true;
  const std::optional<std::size_t> position = request_.method != nullptr ? schema_->find_method(request_.method->name) : std::nullopt;
  if (schema_->own_table_count() != state_->keys.size() || (request_.method != nullptr && !position))
    return lockstep::Error{lockstep::Code::internal, "lockstep: each object of the service must declare the same tables and methods"};
  if (!position || message_ != nullptr) return {};

  method_ = &schema_->definition().methods[*position];
  message_.reset(method_->request->New());
  if (lockstep::detail::parse_message(request_.bytes, *message_)) return {};
  return lockstep::Error{lockstep::Code::invalid_argument, malformed(*message_->GetDescriptor()).message};
}

Outcome LongRunner::run_handler(lockstep::Write& at, std::string& response) {
  if (method_ != nullptr && method_->cursor) return run_cursor(*method_, at, *message_, response, moved_request_);
  if (method_ != nullptr) return method_->handler(at, *message_, response);
  request_.function(*schema_->service(), at);
  return {};
}

std::size_t LongRunner::take_step(FrozenRows& rows) {
  lockstep::detail::Effects effects;
  effects.is_reported = true;
  lockstep::Write at(effects);
  at.caller = request_.caller;
  at.version = state_->version;
  at.now = state_->now;
  Answer answer;

  rows.at = &at;
  const auto handler = [&] { return run_handler(at, answer.begin_response()); };
  Outcome outcome = run_catching(std::cref(handler));
  rows.at = nullptr;
  if (rows.has_lost_row) return 0;
  if (rows.interruption) outcome = *std::exchange(rows.interruption, std::nullopt);

  const auto on_success = [&](lockstep::detail::Success /*success*/) {
    std::ranges::move(effects.lines, std::back_inserter(batch_.effects.lines));
    std::ranges::move(effects.samples, std::back_inserter(batch_.effects.samples));
  };
  const auto on_error = [&](lockstep::Error& error) {
    make_sendable(error);
    answer = Answer::of(error);
  };
  std::visit(
      base::Overloaded{on_success, on_error, [&](const lockstep::Wait& /*wait*/) { answer = Answer::wait(); },
                       [&](lockstep::Skip /*skip*/) { answer = Answer::skip(); }, [&](lockstep::End /*end*/) { answer = Answer::end(); }},
      outcome);
  if (answer.is(Answer::Kind::skip)) return 0;
  batch_.is_last = method_ == nullptr || !method_->cursor || !answer.is(Answer::Kind::response);
  return sizeof(Answer) + batch_.answers.emplace_back(std::move(answer)).encoded().size();
}

}  // namespace service
