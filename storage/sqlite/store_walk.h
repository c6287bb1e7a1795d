// storage/sqlite/store_walk.h: reads all rows of a store and checks its structure, reading each page in use once. In jobs only.
//
// A page that missed a write still matches its checksum. If it holds no rows, the sum of the rows matches too: an inner page of a tree
// then hides rows from a search, and an old free list gives away pages that are in use. SQLite's `quick_check` finds that, but reads the
// file twice, and the rows would take a third pass.
#pragma once

#include <cstdint>
#include <functional>

#include "core/base/result.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/shm.h"

namespace sqlite::inline lockstep_internal {

// `is_reference`: the row's value is one (volume_format.h). An error ends the walk.
using StoredRowVisitor = std::function<base::Status(const RowView& row, bool is_reference)>;

// Shows every row to `visitor`, by bucket and ID. Fails as `damaged` if the pages do not fit together; the visitor may have seen rows by
// then. Requires: as PageSource.
base::Status walk_store(Store& store, Connection& connection, std::uint64_t page_count, const StoredRowVisitor& visitor);

}  // namespace sqlite
