#include "storage/sqlite/schema.h"

#include "core/base/assert.h"
#include "storage/sqlite/volume_format.h"

namespace sqlite::inline lockstep_internal {

namespace {

// "key", with the quotes: KEY is a word of SQL's.
std::string quoted(Bucket bucket) { return '"' + std::string(table_name(bucket)) + '"'; }

// A function or a subquery here would make SQLite keep a statement journal.
constexpr const char* kWhereMasked = " WHERE id BETWEEN ?1 AND ?2 AND (?3>>(id-?1))&1";

bool has_revision(Bucket bucket) { return bucket == Bucket::key; }

std::string columns(Bucket bucket) { return has_revision(bucket) ? "id,main,sub,value" : "id,value"; }

std::string select_from(Bucket bucket) { return "SELECT " + columns(bucket) + " FROM " + quoted(bucket); }

}  // namespace

std::string_view table_name(Bucket bucket) {
  switch (bucket) {
    case Bucket::key: return "key";
    case Bucket::lease: return "lease";
    case Bucket::auth: return "auth";
    case Bucket::members: return "members";
    case Bucket::alarm: return "alarm";
    case Bucket::compaction: return "compaction";
  }
  ASSERT(false);
  return {};
}

std::string create_table_sql(Bucket bucket) {
  return "CREATE TABLE " + quoted(bucket) +
         (has_revision(bucket) ? "(id INTEGER PRIMARY KEY,main INTEGER NOT NULL,sub INTEGER NOT NULL,value BLOB NOT NULL)"
                               : "(id INTEGER PRIMARY KEY,value BLOB NOT NULL)");
}

std::string create_meta_sql() {
  return "CREATE TABLE \"meta\"(id INTEGER PRIMARY KEY,generation INTEGER NOT NULL,applied_index INTEGER NOT NULL,"
         "applied_term INTEGER NOT NULL,rows_high INTEGER NOT NULL,rows_low INTEGER NOT NULL,"
         "state_high INTEGER NOT NULL,state_low INTEGER NOT NULL)";
}

std::string put_sql(Bucket bucket) {
  return "INSERT OR REPLACE INTO " + quoted(bucket) + (has_revision(bucket) ? " VALUES(?1,?2,?3,?4)" : " VALUES(?1,?2)");
}

// With any other conflict rule, SQLite would copy the pages into a statement journal.
std::string append_keys_sql(std::size_t rows) {
  std::string sql = "INSERT OR FAIL INTO " + quoted(Bucket::key) + " VALUES(?,?,?,?)";
  for (std::size_t i = 1; i < rows; ++i) sql += ",(?,?,?,?)";
  return sql;
}

// A pack has an empty blob instead of a revision.
std::string put_pack_sql() { return "INSERT OR FAIL INTO " + quoted(Bucket::key) + " VALUES(?1,x'',0,?2)"; }

std::string erase_sql(Bucket bucket) { return "DELETE FROM " + quoted(bucket) + " WHERE id=?1"; }

std::string select_masked_keys_sql() { return select_from(Bucket::key) + kWhereMasked + " ORDER BY id"; }

std::string erase_masked_keys_sql() { return "DELETE FROM " + quoted(Bucket::key) + kWhereMasked; }

std::string erase_key_range_sql() { return "DELETE FROM " + quoted(Bucket::key) + " WHERE id BETWEEN ?1 AND ?2"; }

std::string select_sql(Bucket bucket) { return select_from(bucket) + " WHERE id=?1"; }

std::string select_from_sql(Bucket bucket) { return select_from(bucket) + " WHERE id>=?1 ORDER BY id"; }

std::string select_all_sql(Bucket bucket) { return select_from(bucket) + " ORDER BY id"; }

std::string select_sizes_sql(Bucket bucket) {
  const std::string columns =
      has_revision(bucket) ? "id,main,sub,iif(typeof(value)='text' OR typeof(main)='blob',value,length(value))" : "id,length(value)";
  return "SELECT " + columns + " FROM " + quoted(bucket) + " ORDER BY id";
}

std::string meta_read_sql() {
  return "SELECT generation,applied_index,applied_term,rows_high,rows_low,state_high,state_low FROM \"meta\" WHERE id=1";
}

std::string meta_write_sql() {
  return "UPDATE \"meta\" SET applied_index=?1,applied_term=?2,rows_high=?3,rows_low=?4,state_high=?5,state_low=?6 "
         "WHERE id=1";
}

Statement& bind_row(Statement& put, const RowView& row, std::size_t ordinal) {
  const int before = 4 * static_cast<int>(ordinal);
  put.bind(before + 1, static_cast<std::int64_t>(row.id));
  if (!has_revision(row.bucket)) return put.bind(2, row.value);
  return put.bind(before + 2, row.main).bind(before + 3, row.sub).bind(before + 4, row.value);
}

Statement& bind_reference(Statement& put, const RowView& row, std::string_view reference) {
  return bind_row(put, row).bind_text(4, reference);
}

bool has_reference(Bucket bucket, const Statement& select) { return has_revision(bucket) && select.is_text(3); }

bool is_pack(Bucket bucket, const Statement& select) { return has_revision(bucket) && select.is_blob(1); }

RowView row_view(Bucket bucket, const Statement& select) {
  const auto id = static_cast<std::uint64_t>(select.integer(0));
  if (!has_revision(bucket)) return {bucket, id, 0, 0, select.bytes(1)};
  return {bucket, id, select.integer(1), select.integer(2), select.bytes(3)};
}

base::Result<RowSize> row_size(Bucket bucket, const Statement& select) {
  const auto id = static_cast<std::uint64_t>(select.integer(0));
  if (!has_revision(bucket)) return RowSize{id, 0, 0, static_cast<std::uint64_t>(select.integer(1))};
  if (!has_reference(bucket, select)) return RowSize{id, select.integer(1), select.integer(2), static_cast<std::uint64_t>(select.integer(3))};
  const RowView stored = row_view(bucket, select);
  const base::Result<BulkReference> reference = parse_reference(stored);
  if (!reference) return base::fail(reference.error());
  return RowSize{id, stored.main, stored.sub, reference->head.size() + reference->size + reference->tail.size()};
}

base::Hash128 hash(const RowView& row) {
  const std::uint64_t place = base::mix64(static_cast<std::uint64_t>(row.bucket), row.id);
  const std::uint64_t revision = base::mix64(static_cast<std::uint64_t>(row.main), static_cast<std::uint64_t>(row.sub));
  return base::hash128(row.value, base::mix64(place, revision));
}

}  // namespace sqlite
