// apps/lib/hosting/dump/database.h: an ordinary SQLite database that only this process uses, in one transaction and without a journal.
//
// A member's store has its own file format (storage/sqlite), which `sqlite3` cannot rely on. These files are SQLite's own.
#pragma once

#include <sqlite3.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "storage/sqlite/connection.h"

namespace hosting::dump::inline lockstep_internal {

// The error for a temporary file that cannot be written or read.
base::Error temporary_file_error(std::string_view reason);

class Database {
 public:
  using Statement = std::unique_ptr<sqlite3_stmt, sqlite::FinalizeStatement>;

  // With an empty path the file is temporary, and has no name even while it is open. The transaction has begun.
  static base::Result<Database> create(const std::string& path);

  base::Status run(const std::string& sql);
  // Destroy the statement before the database.
  base::Result<Statement> prepare(const std::string& sql);
  // Returns whether there is a row. Otherwise the statement is reset.
  base::Result<bool> step(const Statement& statement);
  // Runs a statement that returns no rows. Afterwards its parameters are NULL.
  base::Status run(const Statement& statement);

 private:
  explicit Database(std::string path) : path_(std::move(path)) {}
  std::unexpected<base::Error> failure(int result) const;

  std::string path_;
  std::unique_ptr<sqlite3, sqlite::CloseConnection> connection_;
};

// Positions count from 1, and columns from 0. Both functions copy the bytes.
void bind_blob(const Database::Statement& statement, int position, std::string_view bytes);
void bind_text(const Database::Statement& statement, int position, std::string_view text);
// The view lasts until the next step.
std::string_view column_bytes(const Database::Statement& statement, int column);

}  // namespace hosting::dump
