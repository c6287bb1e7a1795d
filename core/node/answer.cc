#include "core/node/answer.h"

#include "core/base/assert.h"

namespace node::inline lockstep_internal {

void begin_ok(std::string& answer) {
  ASSERT(answer.empty());
  answer.push_back(static_cast<char>(rpc::StatusCode::ok));
}

void append_error(std::string& answer, ErrorId id) {
  ASSERT(answer.empty());
  const WireError& error = wire_error(id);
  answer.push_back(static_cast<char>(error.code));
  answer.append(error.text);
}

void respond(rpc::UnaryCall& call, std::string_view answer) {
  ASSERT(!answer.empty());
  if (is_ok(answer)) return call.respond(payload_of(answer));
  call.fail({code_of(answer), std::string(payload_of(answer))});
}

}  // namespace node
