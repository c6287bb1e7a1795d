// apps/lockstep/new/project_name.h: which names `lockstep new` accepts.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace lockstep {

// The project's C++ namespace and protobuf package: `name` with `_` for each `-`. Fails with `invalid` if the project could not be built.
base::Result<std::string> project_identifier(std::string_view name);

// The name of the project's StatefulSet and image, and the prefix of its other Kubernetes objects. Requires: project_identifier() has
// returned `identifier`.
std::string kubernetes_name(std::string_view identifier);

}  // namespace lockstep
