// core/service/state/index_comparison.h: compares one row or entry of an index with what this build's function makes of its table.
#pragma once

#include <cstdint>
#include <string>

#include "core/service/state/machine.h"

namespace service::inline lockstep_internal {

// `key` is one of `table`, which is the index's table or its entries. Returns what is wrong with it, or an empty string. An error is the
// disk's. If the row has the entry that it should have, `found_count` rises by one.
base::Result<std::string> fault_in_index(Machine& machine, const lockstep::detail::IndexDefinition& index, TableId table,
                                         const std::string& key, std::uint64_t& found_count);

}  // namespace service
