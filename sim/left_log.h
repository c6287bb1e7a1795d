// sim/left_log.h: the released path of sim/oracles/left_log.h.
#pragma once

#include "sim/oracles/left_log.h"  // IWYU pragma: export
