// sim/swarm.h: the released path of sim/plan/swarm.h.
#pragma once

#include "sim/plan/swarm.h"  // IWYU pragma: export
