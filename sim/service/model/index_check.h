// sim/service/model/index_check.h: computes each index anew from its table, and compares it with the stored one.
#pragma once

#include <string>

#include "sim/service/model/rows.h"

namespace sim::service::inline lockstep_internal {

// Checks the indexes that the changes may affect, which are applied to `tables`. Returns what is wrong, or an empty string.
std::string check_indexes(const Definition& definition, const Tables& tables, const Changes& changes);

}  // namespace sim::service
