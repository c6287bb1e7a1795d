#include "core/service/protocol.h"

#include <algorithm>
#include <optional>

#include "core/base/number.h"
#include "core/base/text.h"

namespace service::inline lockstep_internal {

std::string to_text(const Position& position) { return base::hex(position.lineage) + "-" + std::to_string(position.index); }

std::optional<Position> parse_position(std::string_view text) {
  const std::optional<std::uint64_t> lineage = base::take_number<std::uint64_t>(text, 16);
  if (!lineage || !text.starts_with('-')) return std::nullopt;
  const std::optional<std::uint64_t> index = base::parse_number<std::uint64_t>(text.substr(1));
  if (!index) return std::nullopt;
  return Position{.lineage = *lineage, .index = *index};
}

std::string session_text(std::uint64_t session) {
  const std::string digits = base::hex(session);
  return std::string(16 - digits.size(), '0') + digits;
}

std::optional<std::uint64_t> parse_session(std::string_view text) {
  const std::optional<std::uint64_t> session = base::parse_number<std::uint64_t>(text, 16);
  return text.size() == 16 && session != 0U ? session : std::nullopt;
}

std::optional<std::string_view> parse_key(std::string_view value) {
  constexpr std::size_t kKeyBytesMax = 255;
  if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) value = value.substr(1, value.size() - 2);
  const bool is_printable = std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; });
  return is_printable && !value.empty() && value.size() <= kKeyBytesMax ? std::optional(value) : std::nullopt;
}

rpc::Status failure(rpc::StatusCode code, std::string_view text) { return {code, "lockstep: " + std::string(text)}; }

rpc::Status session_expired() {
  return failure(rpc::StatusCode::failed_precondition,
                 "the session has expired, or this client did not open it; call lockstep.Sessions/Open for a new one");
}

rpc::Status too_many_keys() {
  return failure(rpc::StatusCode::resource_exhausted,
                 "the cluster holds too many idempotency keys; retry when some have expired, or raise the service's count_max");
}

rpc::Status too_many_keys_of_caller() {
  return failure(rpc::StatusCode::resource_exhausted,
                 "this caller has too many idempotency keys; retry when some have expired, or raise the service's caller_count_max");
}

rpc::Status command_too_old() {
  return failure(rpc::StatusCode::unavailable,
                 "this member has stalled or lagged for so long that the request's key may have expired; retry at another member");
}

rpc::Status key_reused() {
  return failure(
      rpc::StatusCode::invalid_argument,
      "this Idempotency-Key was used for a different request, or for this one in another encoding, and that call has been executed; "
      "to get its result, repeat its bytes unchanged; use a new key only for a write that is meant to happen as well");
}

rpc::Status invalid_key() {
  return failure(rpc::StatusCode::invalid_argument, "an Idempotency-Key must have 1 to 255 printable ASCII characters, such as a UUID");
}

rpc::Status keys_not_enabled() {
  return failure(rpc::StatusCode::unimplemented,
                 "this service takes no Idempotency-Key, so a retry could execute again; call idempotency_keys() in the service's "
                 "constructor, or send the write without a key");
}

// UNAVAILABLE would cause further retries, and most other codes would claim that the write has had no effect.
rpc::Status unsafe_retry() {
  return failure(rpc::StatusCode::unknown,
                 "gRPC has retried this write, and an earlier attempt may have taken effect; send an Idempotency-Key with each write, or "
                 "remove writes from the channel's retry policy");
}

rpc::Status method_retired(std::string_view method) {
  return failure(rpc::StatusCode::unimplemented, "the service has retired the method " + std::string(method) + "; upgrade the client");
}

rpc::Status attempt_too_brief() {
  return failure(rpc::StatusCode::failed_precondition, "this is a long read; send it with its whole deadline, and without lockstep-brief");
}

rpc::Status long_read_stalled() {
  return failure(rpc::StatusCode::resource_exhausted,
                 "the client has stopped reading this long read, and others were waiting; call it again, and read without pauses");
}

rpc::Status long_read_outgrown(std::string_view resource) {
  return failure(rpc::StatusCode::resource_exhausted, "writes have changed so much that this long read's state needs too much " +
                                                          std::string(resource) + "; read less, or call it when there are fewer writes");
}

rpc::Status long_read_interrupted() {
  return failure(rpc::StatusCode::unavailable, "this member cannot go on with the long read; try another");
}

rpc::Status long_stream_broken() {
  return failure(rpc::StatusCode::aborted,
                 "this long read cannot go on with the state that it began with; drop its messages, and call it again");
}

rpc::Status no_such_work() {
  return failure(rpc::StatusCode::not_found, "no failed work has that ID; `lockstep crashes list` shows the IDs");
}

rpc::Status no_such_handler() {
  return failure(rpc::StatusCode::failed_precondition, "this build lacks that handler, so the work can only be discarded");
}

rpc::Status earlier_hook_first() { return failure(rpc::StatusCode::failed_precondition, "an earlier hook must run first"); }

rpc::Status work_must_wait() {
  return failure(rpc::StatusCode::failed_precondition,
                 "the handler is disabled, or needs an index that is not complete; run `lockstep crashes enable`, or wait for the index");
}

rpc::Status failed_again(std::string_view error) {
  return failure(rpc::StatusCode::aborted, "the handler has failed again: " + std::string(error));
}

rpc::Status invalid_position() {
  return failure(rpc::StatusCode::invalid_argument, "lockstep-position must be the unchanged value from an earlier response");
}

rpc::Status foreign_position() {
  return failure(rpc::StatusCode::failed_precondition,
                 "the position is from another cluster, or from before a restore; drop what you have read, and call again without it");
}

rpc::Status handler_crashed() {
  return failure(rpc::StatusCode::internal,
                 "the handler has crashed on this request, so the cluster has skipped it; see the members' logs");
}

rpc::Status handler_disabled() {
  return failure(rpc::StatusCode::failed_precondition,
                 "this method is disabled because it has crashed twice; deploy a new build, or run `lockstep crashes enable`");
}

rpc::Status request_crashed() {
  return failure(rpc::StatusCode::failed_precondition,
                 "this method is disabled for this request, which has crashed it; deploy a new build, or run `lockstep crashes enable`");
}

rpc::Status command_void() { return failure(rpc::StatusCode::unavailable, "the request has had no effect; try again"); }

rpc::Status outcome_too_large(std::size_t bytes_max) {
  return failure(rpc::StatusCode::resource_exhausted, "the request, the changed rows and the response have more than " +
                                                          std::to_string(bytes_max) + " bytes; split the work, or use a task");
}

rpc::Status changes_lack_memory(std::size_t bytes_max) {
  return failure(rpc::StatusCode::resource_exhausted, "the changed rows need more than " + std::to_string(bytes_max) +
                                                          " bytes of memory; split the work, use a task, or raise --memory-limit");
}

rpc::Status erasure_too_large() {
  return failure(rpc::StatusCode::resource_exhausted, "the disk is too full for the log entry of this write; erase fewer rows at once");
}

rpc::Status leader_lacks_method(std::string_view method) {
  return failure(rpc::StatusCode::unimplemented, "the leader's build has no write " + std::string(method) + "; finish the upgrade");
}

rpc::Status request_refused() {
  return failure(rpc::StatusCode::failed_precondition,
                 "this method is disabled for this request, which has crashed twice; deploy a new build, or run `lockstep crashes enable`");
}

rpc::Status malformed(const google::protobuf::Descriptor& request) {
  return failure(rpc::StatusCode::invalid_argument, "the request is not a valid " + std::string(request.full_name()));
}

rpc::Status status_of(node::ErrorId id) {
  using node::ErrorId;
  using rpc::StatusCode;
  struct Wording {
    ErrorId id;
    StatusCode code;
    std::string_view text;
  };
  constexpr Wording kWordings[] = {
      {ErrorId::no_space, StatusCode::resource_exhausted,
       "the disk is nearly full or the quota is reached, or the keys fill the memory, so writes may not add data; make space, then run "
       "`lockstep alarm disarm`, or see `lockstep doctor`"},
      {ErrorId::request_too_large, StatusCode::invalid_argument, "the request is larger than the server's --max-request-bytes"},
      {ErrorId::request_too_many_requests, StatusCode::unavailable, "this member is overloaded; try again later"},
      {ErrorId::corrupt, StatusCode::data_loss, "the alarm CORRUPT is active; the leader's log names the member that differs"},
      {ErrorId::stopped, StatusCode::unavailable, "this member is stopping; try another"},
      {ErrorId::no_leader, StatusCode::unavailable, "this member has no leader; try another"},
      {ErrorId::leader_changed, StatusCode::unavailable, "the leader changed; try again"},
      {ErrorId::not_supported_for_learner, StatusCode::unavailable, "this member is a learner; try another"},
  };
  for (const Wording& wording : kWordings) {
    if (wording.id == id) return failure(wording.code, wording.text);
  }
  // The rest are kinds of timeout.
  return failure(StatusCode::unavailable, "the request timed out, and a write may still take effect; retry with its key or session");
}

}  // namespace service
