#include "core/node/request/write_operation.h"

#include <utility>

#include "core/node/answer.h"

namespace node::inline lockstep_internal {

void WriteOperation::applied(rpc::UnaryCall& call, std::string answer) {
  if (large_.is_large(answer)) return large_.begin(call, std::move(answer));
  pool_.give_back(*this);
  respond(call, answer);
}

}  // namespace node
