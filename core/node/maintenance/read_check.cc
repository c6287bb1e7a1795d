#include "core/node/maintenance/read_check.h"

namespace node::inline lockstep_internal {

std::string read_something(Context& context) {
  const base::Result<std::optional<ErrorId>> refused = context.machine.check_read();
  if (refused) return *refused ? std::string(wire_error(**refused).text) : std::string();
  context.failure.on_read_failed(refused.error());
  return std::string(wire_error(ErrorId::stopped).text);
}

}  // namespace node
