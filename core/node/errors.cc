#include "core/node/errors.h"

#include <string>

namespace node {

rpc::Status to_status(ErrorId id) { return {id.code, std::string(id.text)}; }

}  // namespace node
