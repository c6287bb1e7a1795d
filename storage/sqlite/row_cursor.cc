#include "storage/sqlite/row_cursor.h"

#include "storage/sqlite/schema.h"

namespace sqlite::inline lockstep_internal {

base::Result<RowCursor> RowCursor::open(Connection& connection, Bucket bucket) {
  base::Result<Statement> select = connection.prepare(select_all_sql(bucket));
  if (!select) return base::fail(select.error());
  return RowCursor(bucket, std::move(*select));
}

base::Result<RowCursor> RowCursor::open_sizes(Connection& connection, Bucket bucket) {
  base::Result<Statement> select = connection.prepare(select_sizes_sql(bucket));
  if (!select) return base::fail(select.error());
  return RowCursor(bucket, std::move(*select));
}

// SQLite would begin again with a statement that has ended or failed.
base::Result<RowCursor::Place> RowCursor::advance() {
  while (pack_.is_at_end()) {
    if (is_over_) return Place::end;
    const base::Result<bool> found = select_.step();
    is_over_ = !found || !*found;
    if (!found) return base::fail(found.error());
    if (!*found) return Place::end;
    if (!is_pack(bucket_, select_)) return Place::single_row;
    pack_ = PackReader(row_view(bucket_, select_));
  }
  return Place::pack;
}

base::Result<std::optional<RowView>> RowCursor::next(ValueReader& values) {
  const base::Result<Place> place = advance();
  if (!place) return base::fail(place.error());
  if (*place == Place::end) return std::optional<RowView>();
  const base::Result<RowView> row = *place == Place::pack ? pack_.next() : values.read(bucket_, select_);
  if (!row) return base::fail(row.error());
  return std::optional(*row);
}

base::Result<std::optional<RowView>> RowCursor::next_head() {
  const base::Result<Place> place = advance();
  if (!place) return base::fail(place.error());
  if (*place == Place::end) return std::optional<RowView>();
  const bool is_reference = *place == Place::single_row && has_reference(bucket_, select_);
  base::Result<RowView> row = *place == Place::pack ? pack_.next() : row_view(bucket_, select_);
  if (!row) return base::fail(row.error());
  if (is_reference) {
    const base::Result<BulkReference> reference = parse_reference(*row);
    if (!reference) return base::fail(reference.error());
    row->value = reference->head;
  }
  return std::optional(*row);
}

base::Result<std::optional<RowSize>> RowCursor::next_size() {
  const base::Result<Place> place = advance();
  if (!place) return base::fail(place.error());
  if (*place == Place::end) return std::optional<RowSize>();
  if (*place == Place::pack) {
    const base::Result<RowView> row = pack_.next();
    if (!row) return base::fail(row.error());
    return std::optional(RowSize{row->id, 0, 0, row->value.size()});
  }
  const base::Result<RowSize> size = row_size(bucket_, select_);
  if (!size) return base::fail(size.error());
  return std::optional(*size);
}

}  // namespace sqlite
