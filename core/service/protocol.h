// core/service/protocol.h: what a service and its clients agree on, besides the methods of its own .proto file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "core/node/errors.h"
#include "core/rpc/status.h"

namespace service::inline lockstep_internal {

// See lockstep/sessions.proto.
inline constexpr std::string_view kSessionHeader = "lockstep-session";
inline constexpr std::string_view kSequenceHeader = "lockstep-sequence";
inline constexpr std::string_view kOpenSessionPath = "/lockstep.Sessions/Open";
inline constexpr std::string_view kCloseSessionPath = "/lockstep.Sessions/Close";

inline constexpr std::string_view kKeyHeader = "idempotency-key";
// gRPC's libraries add this header to each attempt of a call after the first (gRFC A6).
inline constexpr std::string_view kPreviousAttemptsHeader = "grpc-previous-rpc-attempts";
// A call asks for a stale read with the value `true`.
inline constexpr std::string_view kStaleHeader = "lockstep-stale";
// A service that has stale reads sends this header in its responses. A stale read that sends one back sees no older state.
inline constexpr std::string_view kPositionHeader = "lockstep-position";
// In the response of a cursor, this header names the position field.
inline constexpr std::string_view kCursorHeader = "lockstep-cursor";
// With the value `true`, this attempt has an earlier deadline than its call. A long read refuses it with attempt_too_brief().
inline constexpr std::string_view kBriefHeader = "lockstep-brief";

// The rpc::CallContext::connection() of the calls that the member's own process makes (local/local_port.h).
inline constexpr std::uint64_t kLocalConnection = UINT64_MAX;
// In such a call this header has the name that a client's certificate would have. Members ignore it in other calls.
inline constexpr std::string_view kLocalCallerHeader = "lockstep-caller";
// Only that process can call this. The request is the decimal ID of one of its functions, which runs as a long read.
inline constexpr std::string_view kLocalFunctionPath = "/lockstep.Local/Read";

// Names a state of a cluster. Log indexes repeat after a restore, but the lineage is then another one.
struct Position {
  std::uint64_t lineage = 0;  // 0: the cluster has none yet
  std::uint64_t index = 0;
};
// Returns a hexadecimal and a decimal number, such as `9f3a0c-1042`.
std::string to_text(const Position& position);
std::optional<Position> parse_position(std::string_view text);

// Formats the session's ID as sixteen hexadecimal digits.
std::string session_text(std::uint64_t session);
std::optional<std::uint64_t> parse_session(std::string_view text);

// The key in the value of that header, which may be in quotes. nullopt: it is empty, too long, or not printable ASCII.
std::optional<std::string_view> parse_key(std::string_view value);

// An error of the framework, which clients can tell from a handler's by the prefix `lockstep: `.
rpc::Status failure(rpc::StatusCode code, std::string_view text);
// This attempt had no effect. An earlier attempt of the same write may have had one.
rpc::Status session_expired();
rpc::Status too_many_keys();
rpc::Status too_many_keys_of_caller();
rpc::Status command_too_old();
rpc::Status key_reused();
rpc::Status invalid_key();
rpc::Status keys_not_enabled();
rpc::Status unsafe_retry();
rpc::Status foreign_position();
rpc::Status invalid_position();
rpc::Status attempt_too_brief();
rpc::Status long_read_stalled();
rpc::Status long_read_outgrown(std::string_view resource);
rpc::Status long_read_interrupted();
rpc::Status long_stream_broken();
rpc::Status no_such_work();
rpc::Status no_such_handler();
rpc::Status earlier_hook_first();
rpc::Status work_must_wait();
rpc::Status failed_again(std::string_view error);
rpc::Status method_retired(std::string_view method);
// These three are final, and the call has had no effect. Sessions store their texts, so a new text needs a feature level.
rpc::Status handler_crashed();
rpc::Status handler_disabled();
rpc::Status request_refused();
rpc::Status request_crashed();
rpc::Status command_void();
rpc::Status outcome_too_large(std::size_t bytes_max);
rpc::Status changes_lack_memory(std::size_t bytes_max);
rpc::Status erasure_too_large();
rpc::Status leader_lacks_method(std::string_view method);
rpc::Status malformed(const google::protobuf::Descriptor& request);
// The node's errors, in words that do not mention etcd. Another member may serve a call that fails with UNAVAILABLE.
rpc::Status status_of(node::ErrorId id);

}  // namespace service
