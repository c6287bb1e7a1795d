// storage/sqlite/store_walk.h: reads all rows of a store and checks its structure, reading each page in use once. In jobs only.
//
// A page that missed a write still matches its checksum. If it holds no rows, the sum of the rows matches too: an inner page of a tree
// then hides rows from a search, and an old free list gives away pages that are in use. SQLite's `quick_check` finds that, but reads the
// file twice, and the rows would take a third pass.
#pragma once

#include <cstdint>

#include "core/base/hash.h"
#include "core/base/result.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/shm.h"

namespace sqlite {

// Shows every row to `visitor`, by bucket and ID, and returns the sum of their hashes. Fails as `damaged` if the pages do not fit together;
// the visitor may have seen rows by then. Requires: as PageSource.
base::Result<base::Hash128> walk_store(Store& store, Connection& connection, std::uint64_t page_count, RowVisitor& visitor);

}  // namespace sqlite
