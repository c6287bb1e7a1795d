#include "core/node/errors.h"

#include <string>

namespace node::inline lockstep_internal {

rpc::Status to_status(ErrorId id) { return {id.code, std::string(id.text)}; }

}  // namespace node
