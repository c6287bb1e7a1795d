// storage/sqlite/schema.h: names and statements of the tables (docs/formats/store.md).
#pragma once

#include <string>
#include <string_view>

#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"

namespace sqlite::inline lockstep_internal {

inline constexpr std::string_view kDatabaseFile = "db";

std::string_view table_name(Bucket bucket);
std::string create_table_sql(Bucket bucket);
std::string create_meta_sql();

// Parameters as bind_row() sets them.
std::string put_sql(Bucket bucket);
std::string append_keys_sql(std::size_t rows);   // so many rows of `key` that do not exist yet
std::string put_pack_sql();                      // ?1: id; ?2: the pack (pack_format.h)
std::string erase_sql(Bucket bucket);            // ?1: id
std::string select_sql(Bucket bucket);           // ?1: id; columns for row_view()
std::string select_from_sql(Bucket bucket);      // ?1: id; that row and all later ones
std::string select_all_sql(Bucket bucket);
std::string select_sizes_sql(Bucket bucket);     // for row_size(); large values are not read

// These two cover each row of `key` from ID ?1 through ?2 whose bit is set in ?3. Bit 0 stands for the ID ?1.
std::string select_masked_keys_sql();
std::string erase_masked_keys_sql();
std::string erase_key_range_sql();  // the rows of `key` from ID ?1 through ?2

// Columns: generation, applied index, applied term, rows high and low, state high and low. Parameters: the
// same without the generation.
std::string meta_read_sql();
std::string meta_write_sql();

Statement& bind_row(Statement& put, const RowView& row, std::size_t ordinal = 0);
// The same with a reference to a volume (volume_format.h) in place of the value.
Statement& bind_reference(Statement& put, const RowView& row, std::string_view reference);
// The current row of a select, as it is stored; its value lives until the next step.
RowView row_view(Bucket bucket, const Statement& select);
// Whether that value is a reference.
bool has_reference(Bucket bucket, const Statement& select);
// Whether it is a pack. Call it before row_view().
bool is_pack(Bucket bucket, const Statement& select);
base::Result<RowSize> row_size(Bucket bucket, const Statement& select);

}  // namespace sqlite
