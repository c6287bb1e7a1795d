// apps/lib/hosting/dump/row_sorter.h: puts a store's rows into the order of their tables and keys, and drops the superseded ones.
//
// The rows are in a temporary file, so its memory does not depend on their number.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "apps/lib/hosting/dump/database.h"
#include "core/base/result.h"
#include "core/service/state/tables.h"

namespace hosting::dump::inline lockstep_internal {

class RowSorter {
 public:
  static base::Result<RowSorter> create();

  // Of the rows with the same table and key, the one with the highest ID counts (docs/formats/service.md).
  base::Status add(std::uint64_t id, const service::RowParts& row);
  // Call it once, after the last add(). The views last until `visit` returns, and its first error ends the work.
  base::Status for_each(const std::function<base::Status(const service::RowParts&)>& visit);

 private:
  RowSorter(Database database, Database::Statement insert) : database_(std::move(database)), insert_(std::move(insert)) {}

  Database database_;
  Database::Statement insert_;
};

}  // namespace hosting::dump
