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
// Gives the answer to the client.
void respond(rpc::UnaryCall& call, std::string_view answer);

}  // namespace node
