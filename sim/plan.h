// sim/plan.h: the released path of sim/plan/plan.h.
#pragma once

#include "sim/plan/plan.h"  // IWYU pragma: export
