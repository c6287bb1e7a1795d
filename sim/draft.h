// sim/draft.h: the released path of sim/plan/draft.h.
#pragma once

#include "sim/plan/draft.h"  // IWYU pragma: export
