#include "property_tests/bench/service/wide/plain_sqlite.h"

#include <google/protobuf/text_format.h>
#include <sqlite3.h>

#include <cstdint>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>

#include "core/base/format.h"
#include "property_tests/bench/service/wide/orders.h"

namespace shop {

namespace {

class PlainSqlite {
 public:
  explicit PlainSqlite(const char* path) {
    check(sqlite3_open(path, std::out_ptr(database_)) == SQLITE_OK);
    run("PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA cache_size=-65536; PRAGMA secure_delete=OFF;"
        "CREATE TABLE IF NOT EXISTS consecutive (id INTEGER PRIMARY KEY, value, cents);"
        "CREATE TABLE IF NOT EXISTS random (id INTEGER PRIMARY KEY, value, cents);"
        "CREATE TABLE IF NOT EXISTS added (id INTEGER PRIMARY KEY, value, cents);"
        "CREATE TABLE IF NOT EXISTS \"indexed\" (id INTEGER PRIMARY KEY, value, cents);"
        "CREATE INDEX IF NOT EXISTS by_cents ON \"indexed\" (cents)");
  }

  std::uint64_t fill(const Query& query) {
    const Statement insert = prepare(base::format("REPLACE INTO \"{}\" VALUES (?, ?, ?)", Query::Table_Name(query.table())));
    Order order;
    run("BEGIN");
    for (Id number = query.first(); number < query.first() + query.count(); ++number) {
      generate(order, key_in(query.table(), number), query.padding());
      put(insert, order);
    }
    run("COMMIT");
    return query.count();
  }

  std::uint64_t scan(const Query& query) {
    const char* const rest = query.way() == Query::BY_CENTS ? "cents >= ? ORDER BY cents"
                             : query.way() == Query::DOWN   ? "id < ? ORDER BY id DESC"
                                                            : "id >= ? ORDER BY id";
    const Statement select = prepare(base::format("SELECT value FROM \"{}\" WHERE {}", Query::Table_Name(query.table()), rest));
    sqlite3_bind_int64(select.get(), 1, static_cast<std::int64_t>(query.first()));
    std::uint64_t count = 0;
    while (count < query.count() && sqlite3_step(select.get()) == SQLITE_ROW) count += order_at(select).status() == Order::PAID ? 1U : 0U;
    return count;
  }

  // Each transaction copies `query.count()` rows.
  std::uint64_t copy(const Query& query) {
    const Statement select = prepare(base::format("SELECT value FROM \"{}\" ORDER BY id", Query::Table_Name(query.table())));
    const Statement insert = prepare("REPLACE INTO added VALUES (?, ?, ?)");
    std::uint64_t count = 0;
    run("BEGIN");
    while (sqlite3_step(select.get()) == SQLITE_ROW) {
      Order order = order_at(select);
      convert(order);
      put(insert, order);
      if (++count % query.count() == 0) run("COMMIT; BEGIN");
    }
    run("COMMIT; PRAGMA wal_checkpoint");
    return count;
  }

 private:
  using Statement = std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_finalize)>;

  void check(bool is_ok) const {
    if (!is_ok) throw std::runtime_error(sqlite3_errmsg(database_.get()));
  }

  void run(const char* sql) { check(sqlite3_exec(database_.get(), sql, nullptr, nullptr, nullptr) == SQLITE_OK); }

  Statement prepare(const std::string& sql) {
    Statement statement(nullptr, sqlite3_finalize);
    check(sqlite3_prepare_v2(database_.get(), sql.c_str(), -1, std::out_ptr(statement), nullptr) == SQLITE_OK);
    return statement;
  }

  Order order_at(const Statement& select) const {
    Order order;
    const void* const bytes = sqlite3_column_blob(select.get(), 0);
    check(order.ParseFromArray(bytes, sqlite3_column_bytes(select.get(), 0)));
    return order;
  }

  void put(const Statement& insert, const Order& order) {
    order.SerializeToString(&bytes_);
    sqlite3_bind_int64(insert.get(), 1, static_cast<std::int64_t>(order.id()));
    sqlite3_bind_blob(insert.get(), 2, bytes_.data(), static_cast<int>(bytes_.size()), SQLITE_STATIC);
    sqlite3_bind_int64(insert.get(), 3, order.cents());
    check(sqlite3_step(insert.get()) == SQLITE_DONE);
    sqlite3_reset(insert.get());
  }

  std::unique_ptr<sqlite3, decltype(&sqlite3_close)> database_{nullptr, sqlite3_close};
  std::string bytes_;
};

}  // namespace

void serve_plain_sqlite(const char* path) {
  PlainSqlite database(path);
  std::string method;
  std::string text;
  while (std::cin >> method && std::getline(std::cin, text)) {
    Query query;
    if (!google::protobuf::TextFormat::ParseFromString(text, &query)) throw std::runtime_error("not a query: " + text);
    const double before = cpu_seconds();
    const std::uint64_t rows = method == "Fill" ? database.fill(query) : method == "Scan" ? database.scan(query) : database.copy(query);
    std::cout << cpu_seconds() - before << ' ' << rows << '\n' << std::flush;
  }
}

}  // namespace shop
