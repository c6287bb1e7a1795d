// sim/oracle.h: the released path of sim/oracles/oracle.h.
#pragma once

#include "sim/oracles/oracle.h"  // IWYU pragma: export
