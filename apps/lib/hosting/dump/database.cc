#include "apps/lib/hosting/dump/database.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <utility>

#include "apps/lib/client/temporary_directory.h"
#include "apps/lib/hosting/dump/paced_vfs.h"
#include "io/real/errors.h"
#include "storage/sqlite/vfs.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

// The cache also limits the memory in which SQLite sorts.
constexpr const char* kDatabaseSettings =
    "PRAGMA page_size=16384; PRAGMA cache_size=-16384; PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA temp_store=FILE; BEGIN";

}  // namespace

base::Error temporary_file_error(std::string_view reason) {
  return {base::Code::io, "cannot use a temporary file in " + lockstep::temporary_directory() + ": " + std::string(reason) +
                              "; set TMPDIR to a directory with free space for three times the data"};
}

base::Result<Database> Database::create(const std::string& path) {
  // A store may have seeded SQLite's generator, which also names the temporary files.
  sqlite::initialise_library();
  sqlite3_randomness(0, nullptr);
  Database database(path);
  // SQLite would take a relative name that begins with `file:` for a URI.
  const std::string name = path.empty() || path.starts_with('/') ? path : "./" + path;
  sqlite3* opened = nullptr;
  const int result =
      sqlite3_open_v2(name.c_str(), &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, paced_vfs().zName);
  database.connection_.reset(opened);
  if (result != SQLITE_OK) return database.failure(result);
  if (const base::Status begun = database.run(kDatabaseSettings); !begun) return base::fail(begun.error());
  return database;
}

std::unexpected<base::Error> Database::failure(int result) const {
  const int error_number = result == SQLITE_FULL ? ENOSPC : result == SQLITE_IOERR ? sqlite3_system_errno(connection_.get()) : 0;
  const std::string reason = error_number != 0 ? io::real::reason_text(error_number) : sqlite3_errmsg(connection_.get());
  if (path_.empty()) return base::fail(temporary_file_error(reason));
  return base::fail(base::Code::io,
                    "cannot write " + path_ + ", or its temporary files in " + lockstep::temporary_directory() + ": " + reason);
}

base::Status Database::run(const std::string& sql) {
  const int result = sqlite3_exec(connection_.get(), sql.c_str(), nullptr, nullptr, nullptr);
  return result == SQLITE_OK ? base::Status() : failure(result);
}

base::Result<Database::Statement> Database::prepare(const std::string& sql) {
  sqlite3_stmt* prepared = nullptr;
  const int result = sqlite3_prepare_v2(connection_.get(), sql.c_str(), -1, &prepared, nullptr);
  if (result != SQLITE_OK) return failure(result);
  return Statement(prepared);
}

base::Result<bool> Database::step(const Statement& statement) {
  const int result = sqlite3_step(statement.get());
  if (result == SQLITE_ROW) return true;
  if (result != SQLITE_DONE) return failure(result);
  sqlite3_reset(statement.get());
  return false;
}

base::Status Database::run(const Statement& statement) {
  const base::Result<bool> stepped = step(statement);
  if (!stepped) return base::fail(stepped.error());
  sqlite3_clear_bindings(statement.get());
  return {};
}

// A null pointer would bind NULL.
void bind_blob(const Database::Statement& statement, int position, std::string_view bytes) {
  sqlite3_bind_blob64(statement.get(), position, bytes.empty() ? "" : bytes.data(), bytes.size(), SQLITE_TRANSIENT);
}

void bind_text(const Database::Statement& statement, int position, std::string_view text) {
  sqlite3_bind_text64(statement.get(), position, text.empty() ? "" : text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

std::string_view column_bytes(const Database::Statement& statement, int column) {
  const void* const bytes = sqlite3_column_blob(statement.get(), column);
  return {static_cast<const char*>(bytes), static_cast<std::size_t>(sqlite3_column_bytes(statement.get(), column))};
}

}  // namespace hosting::dump
