// Defines sqlite_output() (output.h).
#include <functional>
#include <map>
#include <utility>

#include "apps/lib/client/part_file.h"
#include "apps/lib/hosting/dump/database.h"
#include "apps/lib/hosting/dump/output.h"
#include "apps/lib/hosting/dump/sql_columns.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

class SqliteOutput final : public Output {
 public:
  SqliteOutput(lockstep::PartFile file, Database database) : file_(std::move(file)), database_(std::move(database)) {}

  base::Status create_tables(const std::vector<service::TableInfo>& tables) {
    base::Status made = database_.run(R"(CREATE TABLE "$dump" (service TEXT, version INTEGER, log_index INTEGER, cluster_time REAL);
                                         CREATE TABLE "$undecoded" (table_name TEXT, key BLOB, value BLOB))");
    if (made) made = prepare(insert_undecoded_, R"(INSERT INTO "$undecoded" VALUES (?, ?, ?))");
    SqlNames names;
    for (const service::TableInfo& table : tables) {
      if (made) made = create_table(table, names.add(table.name, "table_"));
    }
    return made;
  }

  base::Result<Written> write(const service::TableInfo& table, std::string_view key, std::string_view value) override {
    const auto insert = inserts_.find(table.name);
    const Written written = insert != inserts_.end() ? bind_columns(insert->second, table, key, value, types_) : Written::raw;
    const bool fits = written != Written::raw;
    if (!fits) {
      bind_text(insert_undecoded_, 1, table.name);
      bind_blob(insert_undecoded_, 2, key);
      bind_blob(insert_undecoded_, 3, value);
    }
    const base::Status inserted = database_.run(fits ? insert->second : insert_undecoded_);
    if (!inserted) return base::fail(inserted.error());
    return written;
  }

  base::Status finish(const service::Header& header, base::LogIndex applied) override {
    Database::Statement insert;
    if (base::Status prepared = prepare(insert, R"(INSERT INTO "$dump" VALUES (?, ?, ?, ?))"); !prepared) return prepared;
    bind_text(insert, 1, header.name);
    sqlite3_bind_int64(insert.get(), 2, static_cast<std::int64_t>(header.version));
    sqlite3_bind_int64(insert.get(), 3, static_cast<std::int64_t>(applied.value()));
    sqlite3_bind_double(insert.get(), 4, sql_seconds(header.now.time_since_epoch().count(), lockstep::detail::shape_of<lockstep::Time>()));
    base::Status done = database_.run(insert);
    if (done) done = database_.run(create_indexes_ + "COMMIT");
    return done ? file_.finish() : done;
  }

 private:
  base::Status prepare(Database::Statement& statement, const std::string& sql) {
    base::Result<Database::Statement> prepared = database_.prepare(sql);
    if (!prepared) return base::fail(prepared.error());
    statement = std::move(*prepared);
    return {};
  }

  // The key is no PRIMARY KEY, because two times may be the same as a REAL.
  base::Status create_table(const service::TableInfo& table, const std::string& sql_name) {
    std::string definitions;
    std::string parameters;
    std::string key;
    for (const SqlColumn& column : sql_columns(table)) {
      definitions.append(definitions.empty() ? "" : ", ").append(column.name).append(column.type.empty() ? "" : " ").append(column.type);
      parameters.append(parameters.empty() ? "?" : ", ?");
      if (column.is_of_key) key.append(key.empty() ? "" : ", ").append(column.name);
    }
    if (!key.empty()) create_indexes_ += "CREATE INDEX \"$key of " + sql_name.substr(1) + " ON " + sql_name + " (" + key + ");";
    if (base::Status made = database_.run("CREATE TABLE " + sql_name + " (" + definitions + ")"); !made) return made;
    return prepare(inserts_[table.name], "INSERT INTO " + sql_name + " VALUES (" + parameters + ")");
  }

  lockstep::PartFile file_;
  Database database_;
  std::map<std::string, Database::Statement, std::less<>> inserts_;
  node::JsonTypes types_;  // by the name of the service's table
  Database::Statement insert_undecoded_;
  std::string create_indexes_;  // SQL that runs at the end, when sorting is cheapest
};

}  // namespace

base::Result<std::unique_ptr<Output>> sqlite_output(const std::string& path, const std::vector<service::TableInfo>& tables) {
  base::Result<lockstep::PartFile> file = lockstep::PartFile::create(path);
  if (!file) return base::fail(file.error());
  base::Result<Database> database = Database::create(file->part_path());
  if (!database) return base::fail(database.error());
  auto output = std::make_unique<SqliteOutput>(std::move(*file), std::move(*database));
  if (const base::Status made = output->create_tables(tables); !made) return base::fail(made.error());
  return std::unique_ptr<Output>(std::move(output));
}

}  // namespace hosting::dump
