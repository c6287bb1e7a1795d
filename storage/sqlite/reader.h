// storage/sqlite/reader.h: the connection by which the loop reads.
//
// One read transaction per turn: begun by the first read, ended with the turn, so that it never keeps a
// checkpoint from finishing. Opened in a job, then used by the loop alone.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "core/base/byte_arena.h"
#include "core/base/result.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/recent_packs.h"
#include "storage/sqlite/value_reader.h"

namespace sqlite::inline lockstep_internal {

class Reader {
 public:
  static base::Result<std::unique_ptr<Reader>> open(Store& store, std::uint64_t cache_bytes, ReadsIn reads_in);
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  // The views live until end_turn().
  base::Result<std::optional<RowView>> read(Bucket bucket, std::uint64_t id);
  base::Result<std::optional<RowView>> read_at_or_after(Bucket bucket, std::uint64_t from);
  // This view lives only until the next read. If the row is in a pack, `packs` gets a copy of that.
  base::Result<std::optional<RowView>> read_appended(std::uint64_t id, RecentPacks& packs);
  void reserve(std::size_t row_bytes) { values_.reserve(row_bytes); }

  // A read begins one too. These three are for a caller with statements of its own.
  base::Status begin_transaction();
  Connection& connection() { return connection_; }
  ValueReader& values() { return values_; }

  // The next read sees what was committed meanwhile. Views stay.
  void end_transaction();
  void end_turn();

 private:
  // For the first row in [first, last].
  struct Search {
    Bucket bucket = Bucket::key;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    RecentPacks* packs = nullptr;  // set for read_appended()
  };

  Reader(Connection connection, ValueReader values) : connection_(std::move(connection)), values_(std::move(values)) {}
  base::Result<std::optional<RowView>> run(const Search& search);
  base::Result<std::optional<RowView>> find_selected(const Search& search, Statement& select);

  // Declared before its statements, which must go first.
  Connection connection_;
  Statement begin_, rollback_;
  std::array<Statement, kBucketCount> select_from_;
  ValueReader values_;
  base::ByteArena turn_bytes_;
  bool in_transaction_ = false;
};

}  // namespace sqlite
