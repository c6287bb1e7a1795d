// apps/lockstepd/program.h: lockstepd as a hosting::Program: all flags of etcd 3.7, and an etcd member.
#pragma once

#include "apps/lib/hosting/settings/program.h"

namespace lockstepd {

using namespace hosting;

const Program& program();

}  // namespace lockstepd
