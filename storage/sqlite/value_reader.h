// storage/sqlite/value_reader.h: returns rows with their whole values, wherever those are stored.
//
// It verifies every value that comes from a volume against the row's hash, and reads it again before it reports damage. Read within the
// transaction that returned the reference: that keeps the volume from being deleted.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "io/disk.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/shm.h"
#include "storage/sqlite/volume_format.h"

namespace sqlite::inline lockstep_internal {

// The loop cannot wait for a file descriptor, so it uses the handles that the Store keeps. A job opens its own.
enum class ReadsIn : bool { loop, job };

class ValueReader {
 public:
  ValueReader(Store& store, ReadsIn reads_in) : store_(store), reads_in_(reads_in) {}

  // The current row of a select. Its value lives until the next step or the next call.
  base::Result<RowView> read(Bucket bucket, const Statement& select);
  // Requires: `reference` was parsed from `stored`.
  base::Result<RowView> read(const RowView& stored, const BulkReference& reference);

  // Makes a value live until the next call. That costs nothing for the last one that came from a volume.
  std::string_view keep(std::string_view value);
  // The next value of this size then needs no allocation. Both end the life of the last value.
  void reserve(std::size_t bytes);
  void release_if_large();

  // An open file keeps its disk space after it is deleted.
  void close_files() { files_.clear(); }

 private:
  base::Result<RowView> read_once(const RowView& stored, const BulkReference& reference, bool is_repeat);
  base::Result<io::PageFile*> file_of(std::uint64_t volume);

  Store& store_;
  const ReadsIn reads_in_;
  std::map<std::uint64_t, std::unique_ptr<io::PageFile>> files_;  // a job's, by volume
  std::string value_;
};

}  // namespace sqlite
