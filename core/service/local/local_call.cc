#include "core/service/local/local_call.h"

#include "core/base/assert.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::size_t kQueuedMessageBytes = 64;  // its node in the list

}  // namespace

LocalCall::LocalCall(Host& host, rpc::OpenCall::Kind kind, std::string_view path, std::string_view request, const rpc::CallOptions& options,
                     rpc::ClientCall& caller)
    : host_(host), caller_(*this, host.world().clock, caller, kind, 0), path_(path), request_(request), deadline_(options.deadline) {
  host_.world().loop.budget().pay(io::Work::kilobyte, request.size() / 1024);
  for (const auto& [name, value] : options.metadata) has_too_much_metadata_ = !metadata_.add(name, value) || has_too_much_metadata_;
  if (deadline_) caller_.arm(*deadline_);
}

LocalCall* LocalCall::of(const rpc::ClientCall& caller) {
  const rpc::OpenCall* const open = rpc::OpenCall::of(caller);
  return open == nullptr ? nullptr : &static_cast<LocalCall&>(open->owner());  // NOLINT(cppcoreguidelines-pro-type-static-cast-downcast)
}

rpc::Status LocalCall::port_closed() { return failure(rpc::StatusCode::unavailable, "this member is stopping, or repairs itself"); }

// --- the handler's side -------------------------------------------------------------------------------

std::optional<rpc::Status> LocalCall::refusal() const {
  const rpc::Server* const server = host_.server();
  if (server == nullptr) return port_closed();
  const bool is_unary = caller_.kind == rpc::OpenCall::Kind::unary;
  if (is_unary ? server->find_unary(path_) == nullptr : server->find_stream(path_) == nullptr) {
    return rpc::Status{rpc::StatusCode::unimplemented, "unknown method " + path_};
  }
  if (has_too_much_metadata_) return failure(rpc::StatusCode::resource_exhausted, "the call's metadata is larger than 64 KiB");
  if (request_.size() <= server->options().receive_bytes_max) return std::nullopt;
  return failure(rpc::StatusCode::resource_exhausted,
                 "the request has " + std::to_string(request_.size()) + " bytes; make it smaller, or raise --max-request-bytes");
}

void LocalCall::begin() {
  if (const std::optional<rpc::Status> refused = refusal()) return abort(*refused);
  const rpc::Server& server = *host_.server();
  stage_ = Stage::open;
  began_at_ = host_.world().clock.now();
  counts_ = server.counts_of(path_);
  ++counts_->started;
  counts_->receive(request_.size());

  if (caller_.kind == rpc::OpenCall::Kind::unary) {
    observed_.begin(server.options().watch, context(), request_, began_at_);
    server.find_unary(path_)->handle(*this, request_);
    ASSERT(stage_ == Stage::answered || handler_ != nullptr);
    return;
  }
  rpc::StreamReceiver* const receiver = server.find_stream(path_)->open(*this);
  if (stage_ != Stage::open) return;
  handler_ = receiver_ = receiver;
  receiver->on_message(request_);
  if (stage_ == Stage::open) receiver->on_half_close();
}

void LocalCall::respond(std::vector<std::string> parts) {
  std::string message = parts.empty() ? std::string() : std::move(parts.front());
  for (std::size_t i = 1; i < parts.size(); ++i) message += parts[i];
  respond_with(std::move(message));
}

void LocalCall::respond_with(std::string message) {
  observed_.answer({}, message.size());
  queue(std::move(message));
  answer({});
}

void LocalCall::send(std::initializer_list<std::string_view> parts) {
  std::string message;
  for (const std::string_view part : parts) message += part;
  queue(std::move(message));
  host_.schedule(*this);
}

void LocalCall::queue(std::string message) {
  ASSERT(stage_ == Stage::open);
  counts_->send(message.size());
  set_queued_bytes(queued_bytes_ + message.size() + kQueuedMessageBytes);
  messages_.push_back(std::move(message));
}

// The caller of a unary call takes its response at once.
void LocalCall::set_queued_bytes(std::size_t bytes) {
  if (caller_.kind == rpc::OpenCall::Kind::unary) queued_bytes_ = bytes;
  else host_.memory().change(io::MemoryUse::streams, queued_bytes_, bytes);
}

// Unread streams fill three quarters of the memory. The rest is for those whose reader waits, or a program that reads its streams in turn
// would wait for ever.
bool LocalCall::has_memory() const {
  const io::MemoryLedger& memory = host_.memory();
  if (queued_bytes_ < memory.stream_bytes_max()) return true;
  return queued_bytes_ == 0 && !memory.is_full() && caller_.user() != nullptr && caller_.user()->is_awaited();
}

// A caller pauses when it has unread messages itself.
bool LocalCall::has_room(std::size_t queued_bytes_max) const {
  return !caller_.is_paused && queued_bytes_ < queued_bytes_max && has_memory();
}

void LocalCall::offer_room() {
  if (!caller_.wants_room || caller_.is_paused) return;
  if (!has_memory()) return host_.postpone(memory_wait_);
  caller_.wants_room = false;
  receiver_->on_room();
}

void LocalCall::want_room() {
  caller_.wants_room = true;
  host_.schedule(*this);
}

void LocalCall::answer(const rpc::Status& status) {
  ASSERT(stage_ != Stage::answered);
  if (stage_ == Stage::open) {
    const io::Clock& clock = host_.world().clock;
    observed_.end(context(), path_, status, clock.now());
    if (host_.server()->options().times_calls) counts_->times.add(clock.moment() - began_at_);
    counts_->end(status.code);
  }
  stage_ = Stage::answered;
  status_ = status;
  handler_ = receiver_ = nullptr;
  if (status.code != rpc::StatusCode::ok) set_response_metadata(rpc::kErrorOriginName, rpc::kErrorOriginValue);
  host_.schedule(*this);
}

void LocalCall::abort(const rpc::Status& status) {
  if (stage_ == Stage::answered) return;
  rpc::CallCancelled* const handler = handler_;
  answer(status);
  if (handler != nullptr) handler->on_cancelled();
}

// --- the caller's side --------------------------------------------------------------------------------

void LocalCall::on_deadline(rpc::OpenCall& /*call*/) { abort({rpc::StatusCode::deadline_exceeded, "context deadline exceeded"}); }

void LocalCall::cancel() {
  caller_.release_user();
  host_.schedule(*this);
}

void LocalCall::pause_delivery(bool is_paused) {
  if (std::exchange(caller_.is_paused, is_paused) && !is_paused) host_.schedule(*this);
}

// Each step delivers at most one message, so that the host can end its slice.
LocalCall::Outcome LocalCall::advance() {
  if (caller_.user() == nullptr) {
    abort({rpc::StatusCode::cancelled, "context canceled"});
    return Outcome::ended;
  }
  if (stage_ == Stage::queued) begin();
  for (const auto& [name, value] : std::exchange(response_metadata_, {})) caller_.user()->on_metadata(name, value);

  if (!messages_.empty() && !caller_.is_paused) deliver_message();
  if (caller_.user() == nullptr) return Outcome::goes_on;  // cancel() has scheduled the end
  if (!messages_.empty()) {
    if (!caller_.is_paused) host_.schedule(*this);
    return Outcome::goes_on;
  }

  if (stage_ == Stage::answered) {
    caller_.release_user()->on_status(status_);
    return Outcome::ended;
  }
  offer_room();
  return Outcome::goes_on;
}

void LocalCall::deliver_message() {
  const std::string message = std::move(messages_.front());
  messages_.pop_front();
  set_queued_bytes(queued_bytes_ - message.size() - kQueuedMessageBytes);
  host_.world().loop.budget().pay(io::Work::kilobyte, message.size() / 1024);
  caller_.user()->on_message(message);
}

}  // namespace service
