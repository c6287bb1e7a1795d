// storage/sqlite/page_source.h: reads the committed pages of a store through its VFS, without SQLite's cache. In jobs only.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "core/base/result.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/shm.h"

namespace sqlite::inline lockstep_internal {

class PageSource {
 public:
  // Requires: the connection has read from the store, and no connection writes while this exists.
  PageSource(Store& store, Connection& connection);

  // Reads a page and verifies its checksum. The page comes from `-wal` if that file has a newer copy.
  base::Status read(std::uint64_t number, std::span<char, kPageBytes> page);

 private:
  Store& store_;
  sqlite3* connection_;
  sqlite3_file* database_ = nullptr;
  sqlite3_file* wal_ = nullptr;
  std::map<std::uint64_t, std::uint64_t> frames_;  // the newest one of each page, counted from 0
};

}  // namespace sqlite
