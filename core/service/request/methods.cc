#include "core/service/request/methods.h"

#include <optional>
#include <utility>

#include "core/base/number.h"
#include "core/base/release.h"
#include "core/base/utf8.h"
#include "core/service/canonical_any.h"
#include "core/service/fingerprint.h"
#include "core/service/protocol.h"
#include "core/service/request/unknown_fields.h"
#include "io/work_list.h"
#include "lockstep/sessions.pb.h"

namespace service::inline lockstep_internal {

namespace {

rpc::Status invalid_session(std::string_view text) {
  return failure(rpc::StatusCode::invalid_argument,
                 "\"" + base::to_valid_utf8(text.substr(0, 64)) + "\" is not a session ID; call lockstep.Sessions/Open for one");
}

// Fills in the command's session and sequence number. Returns the error if the metadata is wrong.
std::optional<rpc::Status> read_session(const rpc::CallContext& call, Command& command) {
  const std::optional<std::string_view> session = call.metadata(kSessionHeader);
  const std::optional<std::string_view> sequence = call.metadata(kSequenceHeader);
  if (!session && !sequence) return std::nullopt;
  if (!session || !sequence)
    return failure(rpc::StatusCode::invalid_argument, "send both lockstep-session and lockstep-sequence, or neither");
  const std::optional<std::uint64_t> id = parse_session(*session);
  if (!id) return invalid_session(*session);
  command.session = *id;
  command.number = base::parse_number<std::uint64_t>(*sequence).value_or(0);
  if (command.number > 0) return std::nullopt;
  return failure(rpc::StatusCode::invalid_argument, "lockstep-sequence must be a decimal number from 1 to 2^64 - 1");
}

// Returns the error if the metadata is wrong.
std::optional<rpc::Status> read_staleness(const rpc::CallContext& call, const Method& method, ReadCall::Staleness& staleness) {
  const std::string_view asked = call.metadata(kStaleHeader).value_or("false");
  if (asked == "false") return std::nullopt;
  if (asked != "true") return failure(rpc::StatusCode::invalid_argument, "lockstep-stale must be `true` or `false`");
  // A client that takes this call for a read would retry it without a session.
  if (method.is_write) return failure(rpc::StatusCode::invalid_argument, method.name + " is a write; call it without lockstep-stale");
  staleness.is_allowed = method.allows_stale;
  const std::optional<std::string_view> position = call.metadata(kPositionHeader);
  if (!position || position->empty()) return std::nullopt;
  staleness.oldest = parse_position(*position);
  if (staleness.oldest) return std::nullopt;
  return invalid_position();
}

template <typename Call>
std::optional<rpc::Status> refusal_of_any(const CallContext& context, const Call& call, bool is_for_learners) {
  if (context.is_learner && !is_for_learners) return status_of(node::ErrorId::not_supported_for_learner);
  // A member listens before it serves only if it may need its operator.
  if (!context.is_serving) {
    return failure(
        rpc::StatusCode::unavailable,
        "this member is recovering from a crashed handler, runs the hooks of a new cluster, or waits for its feature level; try another");
  }
  const std::optional<node::ErrorId> refused = check_gates(context, call);
  return refused ? std::optional(status_of(*refused)) : std::nullopt;
}

// Returns the caller's name, or why the call is refused.
template <typename Call>
std::expected<std::string, rpc::Status> admit(CallContext& context, const Call& call, bool is_for_learners) {
  if (std::optional<rpc::Status> refused = refusal_of_any(context, call, is_for_learners)) return std::unexpected(std::move(*refused));
  return context.callers.identify(call);
}

}  // namespace

Methods::Methods(CallContext& context) : context_(context) {
  for (const Method& method : context.machine.schema().definition().methods) {
    requests_.emplace_back(method.request->New());
    flat_requests_.push_back(lockstep::detail::reflection_if_flat(*method.request));
  }
}

void Methods::add_to(rpc::Server& server) {
  const lockstep::detail::Definition& definition = context_.machine.schema().definition();
  for (std::size_t i = 0; i < definition.methods.size(); ++i) {
    const Method& method = definition.methods[i];
    const std::string path = "/" + definition.name + "/" + method.name;
    if (method.is_stream) server.add_stream(path, stream_handlers_.emplace_back(*this, i));
    else server.add_unary(path, handlers_.emplace_back(context_, method.allows_stale, std::bind_front(&Methods::serve_method, this, i)));
  }
  server.add_unary(kOpenSessionPath, handlers_.emplace_back(context_, false, std::bind_front(&Methods::open_session, this)));
  server.add_unary(kCloseSessionPath, handlers_.emplace_back(context_, false, std::bind_front(&Methods::close_session, this)));
}

void Methods::add_functions_to(rpc::Server& server, FindFunction find) {
  server.add_unary(kLocalFunctionPath, function_handler_.emplace(*this, std::move(find)));
}

// The program has all rows in its own memory and files, so it needs no credentials.
void Methods::FunctionHandler::handle(rpc::UnaryCall& call, std::string_view request) {
  if (call.connection() != kLocalConnection) return call.fail({rpc::StatusCode::unimplemented, "unknown service lockstep.Local"});
  const bool is_stale = call.metadata(kStaleHeader) == "true";
  if (const std::optional<rpc::Status> refused = refusal_of_any(methods.context_, call, is_stale)) return call.fail(*refused);
  if (call.metadata(kBriefHeader) == "true") return call.fail(attempt_too_brief());
  lockstep::detail::LongFunction function = find(base::parse_number<std::uint64_t>(request).value_or(0));
  if (!function) return call.fail(failure(rpc::StatusCode::cancelled, "the program no longer waits for this read"));
  methods.reads_.take(methods.context_, methods.reads_).start(call, std::move(function), is_stale);
}

void Methods::Handler::handle(rpc::UnaryCall& call, std::string_view request) {
  std::expected<std::string, rpc::Status> caller = admit(context, call, is_for_learners && call.metadata(kStaleHeader) == "true");
  if (!caller) return call.fail(caller.error());
  serve(call, std::move(*caller), request);
}

rpc::StreamReceiver* Methods::open_stream(std::size_t position, rpc::StreamCall& call) {
  std::expected<std::string, rpc::Status> caller = admit(context_, call, false);
  if (!caller) {
    call.finish(caller.error());
    return nullptr;
  }
  const bool is_cursor = context_.machine.schema().definition().methods[position].cursor != nullptr;
  if (is_cursor) return cursors_.take(context_, cursors_).open(call, std::move(*caller), position);
  return live_streams_.take(context_, queries_, live_streams_).open(call, std::move(*caller), position);
}

std::optional<rpc::Status> Methods::check_version(const Method& method, const rpc::CallContext& call) const {
  if (std::optional<rpc::Status> refused = context_.check_version(method)) return refused;
  const Machine& machine = context_.machine;
  const std::uint32_t since = machine.declared_schema().keys_since;
  if (since == kNoVersion || !method.is_write) return std::nullopt;

  // The stored schema keeps out the builds without keys, also if a release without a schema had the same version.
  const StoredSchema* const stored = machine.stored_schema();
  const bool has_keys = stored != nullptr && stored->keys_since <= stored->version;
  if (has_keys || !call.metadata(kKeyHeader)) return std::nullopt;

  // UNAVAILABLE would send the client to a member of the previous build, which cannot honour the key either.
  return failure(rpc::StatusCode::unimplemented, "Idempotency-Key needs this release (version " + std::to_string(since) +
                                                     ") on every member; finish the upgrade, and start the members that are down");
}

// Fills in the command's key, which takes the place of its session. Returns the error if the write must be refused.
std::optional<rpc::Status> Methods::read_key(const rpc::CallContext& call, std::string_view caller, Command& command) {
  const std::optional<std::string_view> header = call.metadata(kKeyHeader);
  if (!header) return std::nullopt;
  const lockstep::detail::Definition& definition = context_.machine.schema().definition();
  if (definition.keys_since == kNoVersion) return keys_not_enabled();

  const std::optional<std::string_view> key = parse_key(*header);
  if (!key) return invalid_key();
  // A stock client keeps sending a share of its calls to a member that is cut off, and each would wait for the request timeout.
  if (context_.is_cut_off()) return status_of(node::ErrorId::no_leader);

  const auto lifetime = std::chrono::ceil<std::chrono::milliseconds>(definition.keys.lifetime);
  command.key = CallKey{*key, key_id(caller, *key), lifetime, definition.keys.count_max};
  const KeyIndex& keys = context_.machine.store().key_index();
  const bool is_stored = keys.expiry_of(command.key->id).has_value();
  if (!is_stored && keys.count_of(caller) >= definition.keys.caller_count_max) return too_many_keys_of_caller();

  // A retry of a write that has been executed must be void if it does not find the key, however new its request is.
  command.session = 0;
  const auto known = std::chrono::floor<std::chrono::milliseconds>(context_.known_time.at(context_.world.clock.now()).time_since_epoch());
  command.number = is_stored ? 0 : static_cast<std::uint64_t>(known.count());
  return std::nullopt;
}

void Methods::serve_method(std::size_t position, rpc::UnaryCall& call, std::string caller, std::string_view request) {
  const Method& method = context_.machine.schema().definition().methods[position];
  if (check_version(method, call)) return early_calls_.take(*this).start(position, call, std::move(caller), request);
  ReadCall::Staleness staleness;
  if (const std::optional<rpc::Status> wrong = read_staleness(call, method, staleness)) return call.fail(*wrong);
  if (method.is_write) return serve_write(position, call, std::move(caller), request);
  if (method.is_long && call.metadata(kBriefHeader) == "true") return call.fail(attempt_too_brief());
  reads_.take(context_, reads_).start(call, std::move(caller), position, request, staleness);
}

void Methods::EarlyCall::start(std::size_t position, rpc::UnaryCall& call, std::string caller, std::string_view request) {
  position_ = position;
  caller_ = std::move(caller);
  request_ = request;
  call_ = &call;
  call.on_cancel(*this);
  begin_waiting();
}

void Methods::EarlyCall::on_read_allowed() {
  const Method& method = methods_.context_.machine.schema().definition().methods[position_];
  const std::optional<rpc::Status> refused = methods_.check_version(method, *call_);
  const std::string request = std::move(request_);
  rpc::UnaryCall& call = finish();
  refused ? call.fail(*refused) : methods_.serve_method(position_, call, std::move(caller_), request);
}

rpc::UnaryCall& Methods::EarlyCall::finish() {
  stop_waiting();
  base::release(request_);
  methods_.early_calls_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

void Methods::serve_write(std::size_t position, rpc::UnaryCall& call, std::string caller, std::string_view request) {
  const Method& method = context_.machine.schema().definition().methods[position];
  Command command{CommandKind::call, 0, 0, method.name};
  if (const std::optional<rpc::Status> wrong = read_session(call, command)) return call.fail(*wrong);
  if (const std::optional<rpc::Status> wrong = read_key(call, caller, command)) return call.fail(*wrong);
  if (!command.key && command.session == 0 && call.metadata(kPreviousAttemptsHeader)) return call.fail(unsafe_retry());
  google::protobuf::Message& message = *requests_[position];
  if (!lockstep::detail::parse_message(request, message)) return call.fail(malformed(*message.GetDescriptor()));
  // A later build knows more fields. It could fail to parse what this one has not checked, or store it with other bytes.
  const google::protobuf::Reflection* const flat = flat_requests_[position];
  discard_unknown_fields(message, flat);
  std::optional<base::Duration> key_lifetime;
  if (command.key) {
    command.fingerprint = exact_fingerprint_of(method.name, request);
    key_lifetime = command.key->lifetime;
  } else if (command.session != 0) {
    command.fingerprint = fingerprint_of(method.name, request, message.ByteSizeLong());
  }
  if (command.fingerprint && is_small_with_any(*message.GetDescriptor(), request)) {
    context_.world.loop.budget().pay(io::Work::piece_parsed, 1 + request.size() / 64);
    add_fields_hash(command, message, lockstep::detail::encode(message));
  }
  std::string bytes = encode(command);
  const std::size_t header_size = bytes.size();
  // Without unknown fields, protobuf's order is that of the numbers.
  if (flat != nullptr) lockstep::detail::append_flat_message(bytes, message, *flat, lockstep::detail::FieldOrder::unknown_last);
  else lockstep::detail::append_message(bytes, message, lockstep::detail::FieldOrder::unknown_last);
  renew_if_large(requests_[position], request.size());
  const std::string fault = context_.machine.store().row_check().fault_in_request(method.name, std::string_view(bytes).substr(header_size));
  if (!fault.empty()) return call.fail(failure(rpc::StatusCode::invalid_argument, "earlier builds could not read this request: " + fault));
  writes_.take(context_, writes_).start(call, std::move(caller), std::move(bytes), command.retry_id(), method.may_wait, key_lifetime);
}

void Methods::open_session(rpc::UnaryCall& call, std::string caller, std::string_view /*request*/) {
  const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(context_.machine.schema().definition().session_timeout);
  const std::uint64_t id = context_.world.random.draw("session", {++opened_count_});
  writes_.take(context_, writes_)
      .start(call, std::move(caller), encode({CommandKind::open_session, id, static_cast<std::uint64_t>(timeout.count())}), 0, false);
}

void Methods::close_session(rpc::UnaryCall& call, std::string caller, std::string_view request) {
  lockstep::CloseSessionRequest message;
  if (!lockstep::detail::parse_message(request, message)) return call.fail(malformed(*lockstep::CloseSessionRequest::descriptor()));
  const std::optional<std::uint64_t> id = parse_session(message.id());
  if (!id) return call.fail(invalid_session(message.id()));
  writes_.take(context_, writes_).start(call, std::move(caller), encode({CommandKind::close_session, *id}), 0, false);
}

}  // namespace service
