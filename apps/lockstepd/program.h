// apps/lockstepd/program.h: lockstepd as a program on the daemon shell: all flags of etcd 3.7, and an etcd member.
#pragma once

#include "apps/lib/settings/program.h"

namespace lockstepd {

using namespace shell;

const Program& program();

}  // namespace lockstepd
