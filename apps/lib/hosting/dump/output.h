// apps/lib/hosting/dump/output.h: the forms in which `dump` writes rows (docs/operating/looking-inside.md).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/service/inspect/catalog.h"
#include "core/service/state/header.h"

namespace hosting::dump::inline lockstep_internal {

enum class Written : std::uint8_t {
  decoded,
  with_raw_fields,  // the row is in its table, but a field that has no JSON form is there as bytes
  raw,              // the key or the value is written as bytes
};

class Output {
 public:
  virtual ~Output() = default;
  virtual base::Result<Written> write(const service::TableInfo& table, std::string_view key, std::string_view value) = 0;
  // The rows are those of the state after the log entry `applied`.
  virtual base::Status finish(const service::Header& header, base::LogIndex applied) = 0;
};

// Writes a line of JSON for each row to stdout. Fails with `unavailable` only if the reader has closed the pipe.
std::unique_ptr<Output> json_output();

// Writes an SQLite file with these tables, which replaces `path` only in finish().
base::Result<std::unique_ptr<Output>> sqlite_output(const std::string& path, const std::vector<service::TableInfo>& tables);

}  // namespace hosting::dump
