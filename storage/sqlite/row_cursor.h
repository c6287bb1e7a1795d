// storage/sqlite/row_cursor.h: reads the rows of one bucket in the order of their IDs, whether they are stored alone, in packs or in volumes.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/result.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/pack_format.h"
#include "storage/sqlite/value_reader.h"

namespace sqlite::inline lockstep_internal {

class RowCursor {
 public:
  // The first is for next(), and the second for next_size(). The connection outlives the cursor.
  static base::Result<RowCursor> open(Connection& connection, Bucket bucket);
  static base::Result<RowCursor> open_sizes(Connection& connection, Bucket bucket);

  // These return nullopt after the last row. A view lives until the next call.
  base::Result<std::optional<RowView>> next(ValueReader& values);
  // Reads no volume: such a row's value ends where its bulk would begin.
  base::Result<std::optional<RowView>> next_head();
  base::Result<std::optional<RowSize>> next_size();

 private:
  enum class Place : std::uint8_t { end, single_row, pack };

  RowCursor(Bucket bucket, Statement select) : bucket_(bucket), select_(std::move(select)) {}
  base::Result<Place> advance();

  Bucket bucket_;
  Statement select_;
  PackReader pack_;  // the rest of the selected row, if that is a pack
  bool is_over_ = false;
};

}  // namespace sqlite
