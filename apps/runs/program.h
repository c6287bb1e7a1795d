// apps/runs/program.h: the released path of apps/lib/runs/program.h.
#pragma once

#include "apps/lib/runs/program.h"  // IWYU pragma: export
