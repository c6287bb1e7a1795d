// core/service/state/index_comparison.h: compares a complete index with what this build's function makes of its table.
#pragma once

#include <string>

#include "core/service/state/machine.h"

namespace service::inline lockstep_internal {

class IndexComparison {
 public:
  // Both outlive it.
  IndexComparison(Machine& machine, const lockstep::detail::IndexDefinition& index);

  // Whether the index is complete, and not dropped.
  bool is_in_use() const;

  // `key` is one of the index's table or of its entries. Returns what is wrong with it, or an empty string. An error is the disk's.
  // It ignores a row above the limit.
  base::Result<std::string> fault_at(TableId table, const std::string& key, std::size_t row_bytes_max = SIZE_MAX);

 private:
  Machine& machine_;
  const lockstep::detail::IndexDefinition& index_;
  const Shape entry_shape_;
};

}  // namespace service
