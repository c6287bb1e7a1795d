// apps/lib/hosting/dump/sql_columns.h: maps the rows of a service's table to the columns of an SQL table.
//
// Each element of a key or a value, and each field of a message, is a column. A field that holds more than a scalar is JSON text.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/dump/database.h"
#include "apps/lib/hosting/dump/output.h"
#include "core/node/gateway/json_types.h"
#include "core/service/inspect/catalog.h"

namespace hosting::dump::inline lockstep_internal {

// SQL ignores the case of names, so one may need a prefix to be unique.
class SqlNames {
 public:
  // Returns the name in quotes. Requires: neither argument contains a quote.
  std::string add(std::string name, std::string_view prefix);

 private:
  std::set<std::string> taken_;  // in lower case
};

struct SqlColumn {
  std::string name;       // in quotes
  std::string_view type;  // may be empty
  bool is_of_key = false;
};

std::vector<SqlColumn> sql_columns(const service::TableInfo& table);

// Binds a parameter for each of those columns, except for NULLs. Returns `raw` if the row does not fit the table's types.
Written bind_columns(const Database::Statement& insert, const service::TableInfo& table, std::string_view key, std::string_view value,
                     node::JsonTypes& types);

// Cluster time or another duration, as a column has it.
double sql_seconds(std::int64_t units, const service::Shape& shape);

}  // namespace hosting::dump
