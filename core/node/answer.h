// core/node/answer.h: the result of applying a command, as the state machine hands it to the waiting call.
//
// It is one byte with a gRPC status code, followed by the error's text or by the serialized response.
#pragma once

#include <string>
#include <string_view>

#include "core/node/errors.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

// An answer begins with one of these.
void begin_ok(std::string& answer);
void append_error(std::string& answer, ErrorId id);
// These take an answer apart.
inline rpc::StatusCode code_of(std::string_view answer) { return static_cast<rpc::StatusCode>(answer.front()); }
inline std::string_view payload_of(std::string_view answer) { return answer.substr(1); }
inline bool is_ok(std::string_view answer) { return code_of(answer) == rpc::StatusCode::ok; }
// Gives the answer to the client.
void respond(rpc::UnaryCall& call, std::string_view answer);

}  // namespace node
