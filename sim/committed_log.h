// sim/committed_log.h: the released path of sim/oracles/committed_log.h.
#pragma once

#include "sim/oracles/committed_log.h"  // IWYU pragma: export
