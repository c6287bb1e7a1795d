// sim/teller.h: the released path of sim/report/teller.h.
#pragma once

#include "sim/report/teller.h"  // IWYU pragma: export
